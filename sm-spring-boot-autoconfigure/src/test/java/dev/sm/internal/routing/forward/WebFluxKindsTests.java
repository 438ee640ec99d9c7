package dev.sm.internal.routing.forward;

import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

import dev.sm.routing.ShardRouter;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.netty.ByteBufFlux;
import reactor.netty.http.HttpProtocol;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The kinds of request with Spring WebFlux, and those that only Reactor Netty knows.
 */
@Tag("full")
class WebFluxKindsTests extends KindsOfRequestContract {

	@Override
	RoutedApplication start(String prefix, String id, String... properties) {
		return WebFluxApplication.start(prefix + "-webflux", id, properties);
	}

	@Override
	String[] properties() {
		return new String[] { "server.forward-headers-strategy=framework", "server.netty.h2c-max-content-length=1KB",
				"server.max-http-request-header-size=10KB", "sm.routing.forward.routes.sockets.path=/socket/{id}",
				"sm.routing.forward.routes.sockets.key=path:id", "sm.routing.forward.routes.sockets.shard-id=true" };
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "?a=%20b&c", ";x=1?d=%C3%A4" })
	void theOwnerSeesTheSame(String query) throws Exception {
		String request = "GET /seen/" + this.shards.get(0) + query + " HTTP/1.1\r\nHost: shop.example:81\r\n"
				+ "X-Name: k\u00e4se\r\nAccept: */*\r\nX-Forwarded-Prefix: /shop\r\nX-Forwarded-Proto: https\r\n"
				+ "X-Forwarded-For: 192.0.2.7\r\nCookie: c=" + "x".repeat(7500) + "\r\nConnection: close\r\n\r\n";
		assertThat(body(raw(this.other, request))).isEqualTo(body(raw(this.owner, request)))
			.contains("https://shop.example", "/shop/seen/", "192.0.2.7");
	}

	@Test
	void theApplicationLimitsTheHeadersOfClients() throws Exception {
		String request = "GET /seen/" + this.shards.get(0) + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\nCookie: c=";
		assertThat(raw(this.other, request + "x".repeat(9900) + "\r\n\r\n")).startsWith("HTTP/1.1 200");
		assertThat(raw(this.other, request + "x".repeat(10_300) + "\r\n\r\n")).startsWith("HTTP/1.1 431");
		assertThat(raw(this.other, request.replace(" HTTP", "?" + "x".repeat(5000) + " HTTP") + "\r\n\r\n"))
			.startsWith("HTTP/1.1 414");
	}

	@ParameterizedTest
	@ValueSource(strings = { "GET /seen/%s HTTP/1.1\r\nHost: my_host:81", "GET /seen/%s HTTP/1.1\r\nHost: [::1]",
			"GET http://shop.example/seen/%s?a=\u00c3\u00a4 HTTP/1.1\r\nHost: shop.example",
			"GET /seen/%s? HTTP/1.1\r\nHost: 1a.2" })
	void anyHostAndTargetIsForwarded(String start) throws Exception {
		String request = start.formatted(this.shards.get(0)) + "\r\nConnection: close\r\n\r\n";
		assertThat(raw(this.other, request)).startsWith("HTTP/1.1 200").endsWith(body(raw(this.owner, request)));
	}

	@Test
	void anAbandonedUploadEndsAtTheOwnerAndIsNeverComplete() throws Exception {
		List<String> uploads = this.owner.bean(WebFluxApplication.Controller.class).uploads;
		String start = "POST /upload/" + this.shards.get(0) + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n";
		String chunk = "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n";
		assertThat(raw(this.other, start + chunk + "0\r\n\r\n")).startsWith("HTTP/1.1 200");
		Awaitility.await().untilAsserted(() -> assertThat(uploads).containsExactly("begun", "whole", "ended"));
		uploads.clear();
		URI url = URI.create(this.other.url());
		for (int number = 0; number < 40; number++) {
			int begun = Collections.frequency(uploads, "begun");
			try (Socket socket = new Socket(url.getHost(), url.getPort())) {
				String rest = (number % 2 == 0) ? chunk : "Content-Length: 900000\r\n\r\nabc";
				socket.getOutputStream().write((start + rest).getBytes(StandardCharsets.ISO_8859_1));
				socket.setSoLinger(number % 4 < 2, 0);
				if (number < 4) {
					Awaitility.await().until(() -> Collections.frequency(uploads, "begun") > begun);
				}
			}
		}
		Awaitility.await()
			.during(Duration.ofMillis(500))
			.until(() -> Collections.frequency(uploads, "begun") == Collections.frequency(uploads, "ended"));
		assertThat(uploads).containsOnly("begun", "ended");
	}

	/**
	 * https://github.com/ledgetech/lua-resty-http/issues/137 and
	 * https://github.com/Kaliumhexacyanoferrat/GenHTTP/issues/90
	 */
	@ParameterizedTest
	@CsvSource({ "200,3,abc", "200,5,abcde", "200,0,''", "204,-1,''", "304,-1,''", "304,6,''" })
	void anInstanceGetsNoMoreThanTheHeadOfAResponseSays(int status, int length, String body) throws Exception {
		String shard = this.shards.get(0);
		for (boolean whole : List.of(true, false)) {
			String uri = "/misframed/%s?status=%d&length=%d&whole=%s".formatted(shard, status, length, whole);
			try (Socket socket = new Socket("127.0.0.1", URI.create(this.owner.url()).getPort())) {
				socket.setSoTimeout(30_000);
				socket.getOutputStream()
					.write((forwarded(uri) + forwarded("/shard/" + shard)).getBytes(StandardCharsets.ISO_8859_1));
				String responses = new Scanner(socket.getInputStream(), StandardCharsets.ISO_8859_1)
					.findWithinHorizon("(?s)^.*?\r\n\r\np1", 0);
				assertThat(responses).as(uri).startsWith("HTTP/1.1 " + status);
				assertThat(body(responses)).as(uri).startsWith("\r\n\r\n" + body + "HTTP/1.1 200");
			}
		}
	}

	@Test
	void aResponseThatIsShorterThanItsLengthIsBroken() throws Exception {
		for (boolean whole : List.of(true, false)) {
			assertThat(get(this.other, "/misframed/" + this.shards.get(0) + "?status=200&length=7&whole=" + whole)
				.statusCode()).isEqualTo(502);
		}
	}

	/** Returns a request as the other instance would send it. */
	private String forwarded(String uri) {
		long epoch = this.owner.bean(ShardRouter.class).ownerOf(this.shards.get(0)).orElseThrow().epoch();
		ClientView client = new ClientView("http", "a", 80, "10.0.0.1", "10.0.0.1", 1, List.of(), "", "");
		return "GET " + uri + " HTTP/1.1\r\nHost: a\r\nSm-Hop: "
				+ this.other.bean(ForwardingSigner.class)
					.write(new ForwardingInfo(ThreadLocalRandom.current().nextLong(), epoch, Long.MAX_VALUE, client),
							new ForwardingSigner.Bound("p1", "GET", uri))
				+ "\r\n\r\n";
	}

	@Test
	void aUriOfHttp2MayBeLongerThanARequestLine() {
		String answer = reactor.netty.http.client.HttpClient.newConnection()
			.protocol(HttpProtocol.H2C)
			.post()
			.uri(this.other.url() + "/body/" + this.shards.get(0) + "?" + "x".repeat(5000))
			.send(ByteBufFlux.fromString(Flux.just("one", "two")))
			.responseSingle((response, body) -> body.asString())
			.block();
		assertThat(answer).startsWith("6 ");
	}

	@Test
	void aPreflightRequestIsAnsweredOnce() throws Exception {
		String request = " /cors/" + this.shards.get(0)
				+ " HTTP/1.1\r\nHost: a\r\nOrigin: http://shop.example\r\nAccess-Control-Request-Method: GET\r\n"
				+ "Connection: close\r\n\r\n";
		for (String method : List.of("GET", "OPTIONS")) {
			assertThat(raw(this.other, method + request).toLowerCase()).startsWith("http/1.1 200")
				.containsOnlyOnce("access-control-allow-origin")
				.containsOnlyOnce("vary: origin");
		}
	}

	@Test
	void anApplicationWithAnotherNameIsVerified() throws Exception {
		String route = "sm.routing.forward.routes.front.";
		try (RoutedApplication front = start("/kinds", "front", "spring.application.name=front",
				"sm.participant.enabled=false", "sm.shards.services.routed.count=8", route + "service=routed",
				route + "path=/configured/{id}", route + "key=path:id", route + "shard-id=true")) {
			assertThat(get(front, "/configured/" + this.shards.get(0)).body()).isEqualTo("p1");
		}
	}

	@Test
	void aFormArrives() throws Exception {
		HttpResponse<String> response = client.send(request(this.other, "/body/" + this.shards.get(0))
			.header("Content-Type", "application/x-www-form-urlencoded")
			.POST(BodyPublishers.ofString("a=1&b=2"))
			.build(), BodyHandlers.ofString());
		assertThat(response.body()).startsWith("7 ");
		assertThat(response.headers().firstValue("X-At")).contains("p1");
	}

	@Test
	void eventsFlowAtOnceAndEndWhenTheShardMoves() throws Exception {
		String shard = this.shards.get(1);
		// first forwarded, and then at the new owner itself
		for (RoutedApplication instance : List.of(this.owner, this.other)) {
			HttpResponse<InputStream> events = client.send(request(this.other, "/events/" + shard).build(),
					BodyHandlers.ofInputStream());
			assertThat(new String(events.body().readNBytes(11), StandardCharsets.UTF_8)).isEqualTo("data:open\n\n");
			WebFluxApplication.Controller controller = instance.bean(WebFluxApplication.Controller.class);
			Awaitility.await().until(() -> controller.events.currentSubscriberCount() > 0);
			controller.events.tryEmitNext("first").orThrow();
			assertThat(new String(events.body().readNBytes(12), StandardCharsets.UTF_8)).isEqualTo("data:first\n\n");
			this.owner.manager().move(shard, (instance == this.owner) ? "p2" : "p1");
			assertThat(events.body().readAllBytes()).isEmpty();
			assertThat(controller.ended.await(20, TimeUnit.SECONDS)).isTrue();
			Awaitility.await().until(() -> this.other.handler().added.contains(shard) == (instance == this.owner));
		}
	}

}
