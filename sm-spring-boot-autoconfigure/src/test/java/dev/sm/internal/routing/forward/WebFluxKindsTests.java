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
				"server.max-http-request-header-size=10KB", "sm.routing.forward.routes.sockets.path=/socket/{id}",
				"sm.routing.forward.routes.sockets.key=path:id", "sm.routing.forward.routes.sockets.shard-id=true" };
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
