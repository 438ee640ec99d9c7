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
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

/**
 * What an instance that is not the owner answers is what the owner answers, for kinds of
 * request that proxies are known to break.
 */
@Timeout(60)
class KindsOfRequestTests {

	private static final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private static RoutedApplication owner;

	private static RoutedApplication other;

	private static List<String> shards;

	@BeforeAll
	static void start() {
		String[] properties = Stream
			.concat(Arrays.stream(KindsApplication.PROPERTIES),
					Stream.of("sm.routing.forward.owner-wait=5s", "server.http2.enabled=true"))
			.toArray(String[]::new);
		owner = RoutedApplication.start("/kinds", "p1", properties);
		other = RoutedApplication.start("/kinds", "p2", properties);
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
	@ValueSource(strings = { "", "?discount=10%", "?a=%zz&b=1%" })
	void theOwnerSeesTheSame(String query) throws Exception {
		String request = "GET /seen/" + shards.get(0) + query + " HTTP/1.1\r\nHost: shop.example:81\r\n"
				+ "X-Name: k\u00e4se\r\nAccept: */*\r\nX-Forwarded-Prefix: /shop\r\nX-Forwarded-Proto: https\r\n"
				+ "Cookie: c=" + "x".repeat(7500) + "\r\nConnection: close\r\n\r\n";
		assertThat(body(raw(other, request))).isEqualTo(body(raw(owner, request))).contains("https://shop.example");
	}

	@Test
	void redirectsLeadToWhereTheClientIs() throws Exception {
		String request = "GET /go/" + shards.get(0) + " HTTP/1.1\r\nHost: shop.example\r\nConnection: close\r\n\r\n";
		assertThat(raw(other, request)).containsIgnoringCase("location: ")
			.doesNotContain("127.0.0.1")
			.doesNotContain("localhost");
	}

	@Test
	void pagesOfAnotherSiteMayReadTheAnswer() throws Exception {
		String request = "GET /cors/" + shards.get(0)
				+ " HTTP/1.1\r\nHost: a\r\nOrigin: http://shop.example\r\nConnection: close\r\n\r\n";
		assertThat(raw(other, request).toLowerCase()).containsOnlyOnce("access-control-allow-origin");
	}

	@Test
	void aMethodMayAnswerWhileItReads() throws Exception {
		byte[] body = new byte[10_000_000];
		HttpResponse<InputStream> response = client.send(
				request(other, "/copy/" + shards.get(0)).POST(BodyPublishers.ofByteArray(body)).build(),
				BodyHandlers.ofInputStream());
		assertThat(response.body().readAllBytes()).hasSameSizeAs(body);
	}

	@Test
	void aFormWithItsKeyInTheQueryIsServedByItsOwner() throws Exception {
		for (RoutedApplication instance : List.of(owner, other)) {
			assertThat(post(instance, "/form?id=" + shards.get(0), "text=Käse"))
				.isEqualTo("p1 " + shards.get(0) + " Käse");
		}
	}

	@Test
	void aKeyIsWhatTheMethodGets() throws Exception {
		String three = String.valueOf(owner.manager().assignment().owners().get("3").participantId());
		for (RoutedApplication instance : List.of(owner, other)) {
			for (String query : List.of("", "?id=3", "?id=03", "?id=", "?id=%2B3")) {
				assertThat(get(instance, "/number" + query).body()).as(query).isEqualTo(three + " 3");
			}
			// the method would get "0,1", which is no shard
			assertThat(get(instance, "/seen/" + shards.get(0) + ";x=1").body()).contains("\"at\":\"p1\"");
			assertThat(get(instance, "/legacy/" + shards.get(0) + ";x/x").body()).isEqualTo("p1");
		}
	}

	@Test
	void aKeyInAPartOfAFormIsRefusedByOthers() throws Exception {
		String body = "--b\r\nContent-Disposition: form-data; name=\"id\"\r\n\r\n" + shards.get(0) + "\r\n--b--\r\n";
		for (RoutedApplication instance : List.of(owner, other)) {
			HttpResponse<String> response = client
				.send(request(instance, "/form").header("Content-Type", "multipart/form-data; boundary=b")
					.POST(BodyPublishers.ofString(body))
					.build(), BodyHandlers.ofString());
			assertThat(response.statusCode()).as(response.body()).isEqualTo((instance == owner) ? 200 : 421);
		}
	}

	@Test
	void nobodyMakesAControllerToFindAKey() throws Exception {
		long before = KindsApplication.Each.made.getCount();
		assertThat(get(other, "/each/" + shards.get(0)).body()).isEqualTo("each");
		assertThat(before - KindsApplication.Each.made.getCount()).isEqualTo(1);
	}

	@Test
	void anAnswerThatBreaksIsNotComplete() {
		assertThatIOException().isThrownBy(() -> get(other, "/broken/" + shards.get(0)));
	}

	@Test
	void eventStreamsAreOpenBeforeTheirFirstEventAndEndWhenTheShardMoves() throws Exception {
		String shard = shards.get(1);
		HttpResponse<InputStream> events = client.send(request(other, "/events/" + shard).build(),
				BodyHandlers.ofInputStream());
		assertThat(events.statusCode()).isEqualTo(200);
		KindsApplication.Kinds kinds = owner.bean(KindsApplication.Kinds.class);
		kinds.emitters.get(0).send("first");
		assertThat(new String(events.body().readNBytes(16), StandardCharsets.UTF_8)).isEqualTo(":open\n\ndata:firs");
		owner.manager().move(shard, "p2");
		assertThat(events.body().readAllBytes()).hasSizeLessThan(10);
		assertThat(kinds.ended.await(20, TimeUnit.SECONDS)).isTrue();
	}

	/** Each would hold a thread until there is an owner. */
	@Test
	void aSocketOfAShardThatDoesNotExistIsRefusedAtOnce() throws Exception {
		URI url = URI.create(other.url());
		try (Socket socket = new Socket(url.getHost(), url.getPort())) {
			socket.setSoTimeout(3000);
			socket.getOutputStream()
				.write(("GET /socket/none HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
						+ "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n")
					.getBytes(StandardCharsets.ISO_8859_1));
			assertThat(new String(socket.getInputStream().readNBytes(12), StandardCharsets.ISO_8859_1))
				.isEqualTo("HTTP/1.1 404");
		}
	}

	@Test
	void socketsAreJoinedWithTheirOwnerAndClosedWhenTheShardMoves() throws Exception {
		checkSockets(owner, other, shards.get(2));
	}

	/** Also for other kinds of web server. */
	static void checkSockets(RoutedApplication owner, RoutedApplication other, String shard) throws Exception {
		for (RoutedApplication instance : List.of(owner, other)) {
			Listener listener = new Listener();
			WebSocket socket = client.newWebSocketBuilder()
				.buildAsync(URI.create(instance.url().replace("http:", "ws:") + "/socket/" + shard), listener)
				.get(20, TimeUnit.SECONDS);
			assertThat(listener.said.poll(20, TimeUnit.SECONDS)).isEqualTo("at p1");
			for (String text : List.of("hello", "x".repeat(8000))) {
				socket.sendText(text, true).get(20, TimeUnit.SECONDS);
				assertThat(listener.said.poll(20, TimeUnit.SECONDS)).isEqualTo(text);
			}
			if (instance == other) {
				owner.manager().move(shard, "p2");
				assertThat(listener.said.poll(20, TimeUnit.SECONDS)).isEqualTo("closed 1001");
			}
		}
	}

	private static HttpRequest.Builder request(RoutedApplication instance, String path) {
		return HttpRequest.newBuilder(URI.create(instance.url() + path)).timeout(Duration.ofSeconds(20));
	}

	private static HttpResponse<String> get(RoutedApplication instance, String path) throws Exception {
		return client.send(request(instance, path).build(), BodyHandlers.ofString());
	}

	private static String post(RoutedApplication instance, String path, String form) throws Exception {
		return client
			.send(request(instance, path).header("Content-Type", "application/x-www-form-urlencoded")
				.POST(BodyPublishers.ofString(form))
				.build(), BodyHandlers.ofString())
			.body();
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

	/** Notes what it hears. */
	private static final class Listener implements WebSocket.Listener {

		private final BlockingQueue<String> said = new LinkedBlockingQueue<>();

		private final StringBuilder text = new StringBuilder();

		@Override
		public CompletionStage<?> onText(WebSocket socket, CharSequence data, boolean last) {
			this.text.append(data);
			if (last) {
				this.said.add(this.text.toString());
				this.text.setLength(0);
			}
			socket.request(1);
			return null;
		}

		@Override
		public CompletionStage<?> onClose(WebSocket socket, int code, String reason) {
			this.said.add("closed " + code);
			return null;
		}

	}

}
