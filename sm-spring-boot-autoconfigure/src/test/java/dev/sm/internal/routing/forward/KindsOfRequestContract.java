package dev.sm.internal.routing.forward;

import java.io.ByteArrayInputStream;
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
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.netty.ByteBufFlux;
import reactor.netty.http.HttpProtocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

/**
 * What an instance that is not the owner answers is what the owner answers, for kinds of
 * request that proxies are known to break.
 */
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class KindsOfRequestContract {

	static final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final HttpClient http2 = HttpClient.newHttpClient();

	RoutedApplication owner;

	RoutedApplication other;

	List<String> shards;

	abstract RoutedApplication start(String prefix, String id, String... properties);

	/** Returns the properties that only this kind of application has. */
	abstract String[] properties();

	@BeforeAll
	void start() {
		String[] properties = Stream.concat(Arrays.stream(properties()),
				Stream.of("server.http2.enabled=true", "server.compression.enabled=true", "server.server-header=shop",
						"server.tomcat.max-http-response-header-size=32KB",
						"server.jetty.max-http-response-header-size=32KB", "server.tomcat.threads.max=8",
						"server.tomcat.threads.min-spare=1", "server.jetty.threads.max=12",
						"server.jetty.threads.min=1"))
			.toArray(String[]::new);
		this.owner = start("/kinds", "p1", properties);
		this.other = start("/kinds", "p2", properties);
		RoutedApplication.awaitSpread(this.owner, this.other);
		this.shards = List.copyOf(this.owner.handler().added);
	}

	/** After a test has moved a shard, another one moves the other way. */
	@AfterEach
	void awaitSpread() {
		RoutedApplication.awaitSpread(this.owner, this.other);
	}

	@AfterAll
	void stop() {
		this.other.close();
		this.owner.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "GET size=0", "GET size=4096", "GET size=4097", "GET size=100000",
			"GET size=9&how=flushed", "GET size=9&how=many", "GET size=9&how=hints", "GET status=204",
			"GET status=304&size=9", "GET status=404", "GET status=500&size=9", "GET status=599&size=9", "HEAD size=9",
			"HEAD size=100000", "HEAD size=9&how=flushed" })
	void theResponseIsTheOwners(String asked) throws Exception {
		String[] parts = asked.split(" ", 2);
		for (HttpClient.Version version : HttpClient.Version.values()) {
			if (version == HttpClient.Version.HTTP_2 && asked.contains("many")) {
				// more than this client's frame
				continue;
			}
			for (String encoding : List.of("identity", "gzip")) {
				List<List<Object>> responses = new ArrayList<>();
				for (RoutedApplication instance : List.of(this.owner, this.other)) {
					HttpResponse<byte[]> response = ((version == HttpClient.Version.HTTP_2) ? this.http2 : client)
						.send(request(instance, "/answer/" + this.shards.get(0) + "?" + parts[1])
							.header("Accept-Encoding", encoding)
							.method(parts[0], BodyPublishers.noBody())
							.build(), BodyHandlers.ofByteArray());
					Map<String, List<String>> headers = new TreeMap<>(response.headers().map());
					assertThat(headers.remove("date")).hasSize(1);
					headers.keySet().removeAll(List.of("connection", "keep-alive"));
					if (version == HttpClient.Version.HTTP_2
							&& (headers.containsKey("content-encoding") || asked.contains("flushed"))) {
						// Tomcat adds it if the whole body is there in time
						headers.remove("content-length");
					}
					responses.add(List.of(response.version(), response.statusCode(), headers,
							Arrays.hashCode(response.body())));
				}
				assertThat(responses.get(1)).as("%s %s", version, encoding).isEqualTo(responses.get(0));
			}
		}
	}

	@Test
	void trailersPassBothWays() throws Exception {
		for (RoutedApplication instance : List.of(this.owner, this.other)) {
			assertThat(raw(instance, "POST /trailers/" + this.shards.get(0)
					+ " HTTP/1.1\r\nHost: a\r\nTE: gzip, trailers\r\n"
					+ "Transfer-Encoding: chunked\r\nConnection: close\r\n\r\n2\r\nhi\r\n0\r\nX-Sum: 7\r\n\r\n"))
				.as(instance.url().equals(this.owner.url()) ? "owner" : "other")
				.endsWith("hi\r\n0\r\nx-got: 7\r\n\r\n");
		}
	}

	@Test
	void trailersReachAClientOverHttp2() {
		assertThat(reactor.netty.http.client.HttpClient.newConnection()
			.protocol(HttpProtocol.H2C)
			.post()
			.uri(this.other.url() + "/trailers/" + this.shards.get(0))
			.send(ByteBufFlux.fromString(Flux.just("hi")))
			.responseSingle((response, body) -> body.then(response.trailerHeaders()))
			.block()
			.names()).contains("x-got");
	}

	@ParameterizedTest
	@ValueSource(strings = { "zz\r\n", "2\r\nhi\r\nzz\r\n", "2\r\nhixx" })
	void aMalformedChunkIsABadRequest(String chunks) throws Exception {
		assertThat(raw(this.other,
				"POST /body/" + this.shards.get(0)
						+ " HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n" + chunks
						+ "\r\n0\r\n\r\n"))
			.startsWith("HTTP/1.1 400");
	}

	@Test
	void anUploadOverHttp2NeedsNoLength() throws Exception {
		byte[] body = new byte[300_000];
		// upgrades the connection
		this.http2.send(request(this.other, "/seen/" + this.shards.get(0)).build(), BodyHandlers.discarding());
		for (String method : List.of("POST", "GET", "DELETE")) {
			HttpResponse<byte[]> response = this.http2.send(request(this.other, "/trailers/" + this.shards.get(0))
				.method(method, BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body)))
				.build(), BodyHandlers.ofByteArray());
			assertThat(response.version()).isEqualTo(HttpClient.Version.HTTP_2);
			assertThat(response.body()).as(method).hasSameSizeAs(body);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "POST websocket", "GET websocket", "POST other" })
	void aRequestWithAnUpgradeHeaderKeepsItsBody(String asked) throws Exception {
		String[] parts = asked.split(" ", 2);
		assertThat(raw(this.other,
				parts[0] + " /trailers/" + this.shards.get(0) + " HTTP/1.1\r\nHost: a\r\nUpgrade: " + parts[1]
						+ "\r\nConnection: Upgrade, close\r\nContent-Length: 5\r\n\r\nhello"))
			.startsWith("HTTP/1.1 200")
			.contains("hello");
	}

	@Test
	void aRefusedHandshakeHasItsBody() throws Exception {
		assertThat(
				raw(this.other, handshake("/answer/" + this.shards.get(0) + "?status=403&size=5000", "Upgrade, close")))
			.startsWith("HTTP/1.1 403")
			.endsWith("\r\n" + "x".repeat(5000));
	}

	/** There are more of them than threads. */
	@Test
	void handshakesWaitForAnOwnerWithoutThreads() throws Exception {
		String shard = this.shards.get(3);
		CountDownLatch mayAdd = new CountDownLatch(1);
		this.other.handler().mayAdd = mayAdd;
		List<Socket> sockets = new ArrayList<>();
		try {
			this.owner.manager().move(shard, "p2");
			Awaitility.await()
				.pollInterval(Duration.ofMillis(10))
				.until(() -> this.owner.handler().dropped.contains(shard));
			for (int i = 0; i < 20; i++) {
				sockets.add(new Socket("127.0.0.1", URI.create(this.owner.url()).getPort()));
				sockets.get(i)
					.getOutputStream()
					.write(handshake("/socket/" + shard, "Upgrade").getBytes(StandardCharsets.ISO_8859_1));
			}
			assertThat(get(this.owner, "/seen/" + this.shards.get(0)).statusCode()).isEqualTo(200);
			mayAdd.countDown();
			for (Socket socket : sockets) {
				assertThat(socket.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 101");
			}
		}
		finally {
			mayAdd.countDown();
			for (Socket socket : sockets) {
				socket.close();
			}
		}
	}

	static String handshake(String path, String connection) {
		return "GET " + path + " HTTP/1.1\r\nHost: a\r\nConnection: " + connection + "\r\nUpgrade: websocket\r\n"
				+ "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
	}

	/** https://github.com/reactor/reactor-netty/issues/4361 */
	@Test
	void aConnectionIsReadAgainAfterARequestThatWaitedForAForwardedOne() throws Exception {
		String request = "GET /shard/%s HTTP/1.1\r\nHost: a\r\n%s\r\n";
		try (Socket socket = new Socket("127.0.0.1", URI.create(this.other.url()).getPort())) {
			socket.setSoTimeout(20_000);
			socket.getOutputStream()
				.write((request.formatted(this.shards.get(0), "") + request.formatted("none", ""))
					.getBytes(StandardCharsets.ISO_8859_1));
			Scanner responses = new Scanner(socket.getInputStream(), StandardCharsets.ISO_8859_1);
			assertThat(responses.findWithinHorizon(TargetResolver.UNKNOWN, 0)).isNotNull();
			socket.getOutputStream()
				.write(request.formatted(this.shards.get(0), "Connection: close\r\n")
					.getBytes(StandardCharsets.ISO_8859_1));
			assertThat(responses.findWithinHorizon("HTTP/1.1 200", 0)).isNotNull();
		}
	}

	@Test
	void redirectsLeadToWhereTheClientIs() throws Exception {
		String request = "GET /go/" + this.shards.get(0)
				+ " HTTP/1.1\r\nHost: shop.example\r\nConnection: close\r\n\r\n";
		assertThat(raw(this.other, request)).containsIgnoringCase("location: ")
			.doesNotContain("127.0.0.1")
			.doesNotContain("localhost");
	}

	@Test
	void pagesOfAnotherSiteMayReadTheAnswer() throws Exception {
		String request = "GET /cors/" + this.shards.get(0)
				+ " HTTP/1.1\r\nHost: a\r\nOrigin: http://shop.example\r\nConnection: close\r\n\r\n";
		assertThat(raw(this.other, request).toLowerCase()).containsOnlyOnce("access-control-allow-origin");
	}

	@Test
	void aMethodMayAnswerWhileItReads() throws Exception {
		byte[] body = new byte[10_000_000];
		HttpResponse<InputStream> response = client.send(
				request(this.other, "/copy/" + this.shards.get(0)).POST(BodyPublishers.ofByteArray(body)).build(),
				BodyHandlers.ofInputStream());
		assertThat(response.body().readAllBytes()).hasSameSizeAs(body);
	}

	/** https://github.com/aether-lang-dev/aether/issues/1837 */
	@Test
	void aHeaderInTwoSpellingsHasEachValueOnce() throws Exception {
		assertThat(
				raw(this.other,
						"GET /values/" + this.shards.get(0)
								+ " HTTP/1.1\r\nHost: a\r\nX-A: 1\r\nx-a: 2\r\nConnection: close\r\n\r\n"))
			.contains("[1, 2]");
	}

	/** https://github.com/envoyproxy/envoy/issues/17186 */
	@Test
	void anAnswerThatBreaksIsNotComplete() throws Exception {
		assertThatIOException().isThrownBy(() -> get(this.other, "/broken/" + this.shards.get(0)));
		assertThat(raw(this.other,
				"GET /broken/" + this.shards.get(0) + "?close HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"))
			.doesNotEndWith("\r\n0\r\n\r\n");
	}

	@Test
	void aSocketOfAShardThatDoesNotExistIsRefused() throws Exception {
		URI url = URI.create(this.other.url());
		try (Socket socket = new Socket(url.getHost(), url.getPort())) {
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
		checkSockets(this.owner, this.other, this.shards.get(2));
	}

	private static void checkSockets(RoutedApplication owner, RoutedApplication other, String shard) throws Exception {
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
				// more than the buffers hold, in both directions
				for (int sent = 0; sent < 1000; sent++) {
					socket.sendText("y".repeat(8000), true).get(20, TimeUnit.SECONDS);
				}
				for (int received = 0; received < 1000; received++) {
					assertThat(listener.said.poll(20, TimeUnit.SECONDS)).hasSize(8000);
				}
				owner.manager().move(shard, "p2");
				assertThat(listener.said.poll(20, TimeUnit.SECONDS)).isEqualTo("closed 1001");
			}
		}
	}

	static HttpRequest.Builder request(RoutedApplication instance, String path) {
		return HttpRequest.newBuilder(URI.create(instance.url() + path)).timeout(Duration.ofSeconds(20));
	}

	static HttpResponse<String> get(RoutedApplication instance, String path) throws Exception {
		return client.send(request(instance, path).build(), BodyHandlers.ofString());
	}

	static String body(String response) {
		return response.substring(response.indexOf("\r\n\r\n"));
	}

	static String raw(RoutedApplication instance, String request) throws IOException {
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
