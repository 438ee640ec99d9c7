package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.netty.ByteBufFlux;
import reactor.netty.http.HttpProtocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

/**
 * What an instance with Spring WebFlux that is not the owner answers is what the owner
 * answers, for kinds of request that proxies are known to break.
 */
@Tag("full")
@Timeout(60)
class WebFluxKindsTests {

	private static final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private static RoutedApplication owner;

	private static RoutedApplication other;

	private static List<String> shards;

	@BeforeAll
	static void start() {
		String[] properties = { "sm.routing.forward.owner-wait=5s", "server.forward-headers-strategy=framework",
				"server.http2.enabled=true", "server.netty.h2c-max-content-length=1KB",
				"server.compression.enabled=true", "server.max-http-request-header-size=10KB",
				"sm.routing.forward.routes.sockets.path=/socket/{id}", "sm.routing.forward.routes.sockets.key=path:id",
				"sm.routing.forward.routes.sockets.shard-id=true" };
		owner = WebFluxApplication.start("/webflux-kinds", "p1", properties);
		other = WebFluxApplication.start("/webflux-kinds", "p2", properties);
		Awaitility.await()
			.atMost(Duration.ofSeconds(30))
			.until(() -> owner.handler().added.size() == 4 && other.handler().added.size() == 4
					&& owner.manager().assignment().owners().equals(other.manager().assignment().owners()));
		shards = List.copyOf(owner.handler().added);
	}

	@AfterAll
	static void stop() {
		other.close();
		owner.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "?a=%20b&c", ";x=1?d=%C3%A4" })
	void theOwnerSeesTheSame(String query) throws Exception {
		String request = "GET /seen/" + shards.get(0) + query + " HTTP/1.1\r\nHost: shop.example:81\r\n"
				+ "X-Name: k\u00e4se\r\nAccept: */*\r\nX-Forwarded-Prefix: /shop\r\nX-Forwarded-Proto: https\r\n"
				+ "X-Forwarded-For: 192.0.2.7\r\nCookie: c=" + "x".repeat(7500) + "\r\nConnection: close\r\n\r\n";
		assertThat(body(raw(other, request))).isEqualTo(body(raw(owner, request)))
			.contains("https://shop.example", "/shop/seen/", "192.0.2.7");
	}

	@Test
	void theApplicationLimitsTheHeadersOfClients() throws Exception {
		String request = "GET /seen/" + shards.get(0) + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\nCookie: c=";
		assertThat(raw(other, request + "x".repeat(9900) + "\r\n\r\n")).startsWith("HTTP/1.1 200");
		assertThat(raw(other, request + "x".repeat(10_300) + "\r\n\r\n")).startsWith("HTTP/1.1 431");
		assertThat(raw(other, request.replace(" HTTP", "?" + "x".repeat(5000) + " HTTP") + "\r\n\r\n"))
			.startsWith("HTTP/1.1 414");
	}

	@ParameterizedTest
	@ValueSource(strings = { "GET /seen/%s HTTP/1.1\r\nHost: my_host:81", "GET /seen/%s HTTP/1.1\r\nHost: [::1]",
			"GET http://shop.example/seen/%s?a=\u00c3\u00a4 HTTP/1.1\r\nHost: shop.example",
			"GET /seen/%s? HTTP/1.1\r\nHost: 1a.2" })
	void anyHostAndTargetIsForwarded(String start) throws Exception {
		String request = start.formatted(shards.get(0)) + "\r\nConnection: close\r\n\r\n";
		assertThat(raw(other, request)).startsWith("HTTP/1.1 200").endsWith(body(raw(owner, request)));
	}

	@Test
	void theResponseHasAllHeadersAndTrailersAndIsCompressedOnce() throws Exception {
		String request = "GET /headers/" + shards.get(0) + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
		String forwarded = raw(other, request);
		assertThat(forwarded).endsWith("X-Sum: 42\r\n\r\n");
		assertThat(forwarded.lines().filter((line) -> line.startsWith("X-"))).hasSize(302)
			.isEqualTo(raw(owner, request).lines().filter((line) -> line.startsWith("X-")).toList());
		// the JDK's client accepts no trailers
		assertThat(reactor.netty.http.client.HttpClient.newConnection()
			.compress(true)
			.httpResponseDecoder((spec) -> spec.maxHeaderSize(200_000))
			.get()
			.uri(other.url() + "/headers/" + shards.get(0))
			.responseSingle((response, body) -> body.asString())
			.block()).isEqualTo("text ".repeat(2000));
	}

	@Test
	void anUploadHasItsTrailersAndEndsAtTheOwnerWhenItIsAbandoned() throws Exception {
		List<String> uploads = owner.bean(WebFluxApplication.Controller.class).uploads;
		String start = "POST /upload/" + shards.get(0) + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n";
		String chunk = "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n";
		assertThat(raw(other, start + chunk + "0\r\nX-Sum: 42\r\n\r\n")).startsWith("HTTP/1.1 200");
		Awaitility.await().untilAsserted(() -> assertThat(uploads).containsExactly("begun", "whole 42", "ended"));
		uploads.clear();
		URI url = URI.create(other.url());
		for (int number = 0; number < 40; number++) {
			int begun = Collections.frequency(uploads, "begun");
			try (Socket socket = new Socket(url.getHost(), url.getPort())) {
				String rest = (number % 2 == 0) ? chunk : "Content-Length: 900\r\n\r\nabc";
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

	@Test
	void anOrdinaryRequestThatAsksForAnUpgradeKeepsItsBody() throws Exception {
		assertThat(raw(other,
				"POST /body/" + shards.get(0) + " HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\n"
						+ "Connection: Upgrade, close\r\nContent-Length: 5\r\n\r\nhello"))
			.startsWith("HTTP/1.1 201")
			.contains("\r\n\r\n5 ");
	}

	@Test
	void anUploadByHttp2NeedsNoLengthAndMayHaveALongUri() {
		String answer = reactor.netty.http.client.HttpClient.newConnection()
			.protocol(HttpProtocol.H2C)
			.post()
			.uri(other.url() + "/body/" + shards.get(0) + "?" + "x".repeat(5000))
			.send(ByteBufFlux.fromString(Flux.just("one", "two")))
			.responseSingle((response, body) -> body.asString())
			.block();
		assertThat(answer).startsWith("6 ");
	}

	@Test
	void redirectsLeadToWhereTheClientIs() throws Exception {
		String request = "GET /go/" + shards.get(0) + " HTTP/1.1\r\nHost: shop.example\r\nConnection: close\r\n\r\n";
		assertThat(raw(other, request)).startsWith("HTTP/1.1 302")
			.containsIgnoringCase("location: /seen")
			.doesNotContain("127.0.0.1");
	}

	@Test
	void pagesOfAnotherSiteMayReadTheAnswer() throws Exception {
		String request = " /cors/" + shards.get(0)
				+ " HTTP/1.1\r\nHost: a\r\nOrigin: http://shop.example\r\nAccess-Control-Request-Method: GET\r\n"
				+ "Connection: close\r\n\r\n";
		for (String method : List.of("GET", "OPTIONS")) {
			assertThat(raw(other, method + request).toLowerCase()).startsWith("http/1.1 200")
				.containsOnlyOnce("access-control-allow-origin")
				.containsOnlyOnce("vary: origin");
		}
	}

	@Test
	void aMethodMayAnswerWhileItReads() throws Exception {
		byte[] body = new byte[20_000_000];
		new Random(1).nextBytes(body);
		HttpResponse<byte[]> response = client.send(
				request(other, "/copy/" + shards.get(0)).POST(BodyPublishers.ofByteArray(body)).build(),
				BodyHandlers.ofByteArray());
		assertThat(response.body()).isEqualTo(body);
	}

	@Test
	void aFormArrives() throws Exception {
		HttpResponse<String> response = client
			.send(request(other, "/body/" + shards.get(0)).header("Content-Type", "application/x-www-form-urlencoded")
				.POST(BodyPublishers.ofString("a=1&b=2"))
				.build(), BodyHandlers.ofString());
		assertThat(response.body()).startsWith("7 ");
		assertThat(response.headers().firstValue("X-At")).contains("p1");
	}

	@Test
	void anAnswerThatBreaksIsNotComplete() {
		assertThatIOException()
			.isThrownBy(() -> client.send(request(other, "/broken/" + shards.get(0)).build(), BodyHandlers.ofString()));
	}

	@Test
	void eventsFlowAtOnceAndEndWhenTheShardMoves() throws Exception {
		for (RoutedApplication instance : List.of(other, owner)) {
			String shard = shards.get((instance == other) ? 1 : 2);
			HttpResponse<InputStream> events = client.send(request(instance, "/events/" + shard).build(),
					BodyHandlers.ofInputStream());
			assertThat(new String(events.body().readNBytes(11), StandardCharsets.UTF_8)).isEqualTo("data:open\n\n");
			WebFluxApplication.Controller controller = owner.bean(WebFluxApplication.Controller.class);
			Awaitility.await().until(() -> controller.events.currentSubscriberCount() > 0);
			controller.events.tryEmitNext("first").orThrow();
			assertThat(new String(events.body().readNBytes(12), StandardCharsets.UTF_8)).isEqualTo("data:first\n\n");
			owner.manager().move(shard, "p2");
			assertThat(events.body().readAllBytes()).isEmpty();
			assertThat(controller.ended.await(20, TimeUnit.SECONDS)).isTrue();
		}
	}

	@Test
	void socketsAreJoinedWithTheirOwnerAndClosedWhenTheShardMoves() throws Exception {
		KindsOfRequestTests.checkSockets(owner, other, shards.get(3));
	}

	@Test
	void aSocketThatTheOwnerRejectsIsNoSocket() throws Exception {
		String response = raw(other, "GET /seen/" + shards.get(0)
				+ " HTTP/1.1\r\nHost: a\r\nConnection: Upgrade, close\r\n"
				+ "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n");
		assertThat(response).startsWith("HTTP/1.1 200");
	}

	private static HttpRequest.Builder request(RoutedApplication instance, String path) {
		return HttpRequest.newBuilder(URI.create(instance.url() + path)).timeout(Duration.ofSeconds(20));
	}

	private static String body(String response) {
		return response.substring(response.indexOf("\r\n\r\n"));
	}

	private static String raw(RoutedApplication instance, String request) throws IOException {
		URI url = URI.create(instance.url());
		try (Socket socket = new Socket(url.getHost(), url.getPort())) {
			socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
			return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		}
	}

}
