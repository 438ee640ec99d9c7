package dev.sm.internal.routing.forward;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.handler.HandlerExecutors;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.routing.ServedShards;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.shard.Shard;
import jakarta.servlet.RequestDispatcher;
import jakarta.servlet.ServletException;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ValveBase;
import org.apache.coyote.http2.Http2Protocol;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.util.function.ThrowingConsumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * A real instance beside an owner that is no web server, or a bad one.
 */
@Timeout(60)
class BrokenOwnerTests {

	private static final int HEADERS = 1;

	private static final int RST_STREAM = 3;

	private static final int WINDOW_UPDATE = 8;

	private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";

	private final HttpClient client = HttpClient.newHttpClient();

	private final AtomicInteger connections = new AtomicInteger();

	private ServerSocket server;

	private RoutedApplication instance;

	private ShardingRuntime owner;

	/** Overridden by other kinds of web server. */
	RoutedApplication start(String prefix, String id, String... properties) {
		return RoutedApplication.start(prefix, id, properties);
	}

	@BeforeEach
	void start() throws IOException {
		this.server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
	}

	@AfterEach
	void stop() throws IOException {
		if (this.owner != null) {
			this.owner.close();
		}
		if (this.instance != null) {
			this.instance.close();
		}
		this.server.close();
	}

	@Test
	void anOwnerThatCannotBeReachedIsWaitedForAndThenRefused() throws Exception {
		String shard = shardOfABrokenOwner("sm.routing.forward.owner-wait=200ms");
		this.server.close();
		HttpResponse<String> response = send("GET", "/shard/" + shard);
		assertThat(response.statusCode()).isEqualTo(503);
		assertThat(response.body()).contains("the owner of shard " + shard + " did not respond");
	}

	@Test
	void theNextOwnerAnswersWhenTheFirstIsGone() throws Exception {
		String shard = shardOfABrokenOwner();
		this.server.close();
		var response = this.client.sendAsync(request("POST", "/body/" + shard), BodyHandlers.ofString());
		this.owner.close();
		assertThat(response.get().statusCode()).isEqualTo(201);
	}

	@Test
	void aRequestThatWasSentIsRepeatedOnceAndOnlyIfThatDoesNoHarm() throws Exception {
		String shard = shardOfABrokenOwner();
		serve((socket) -> answer(socket, ""));
		for (String method : List.of("POST", "PUT", "DELETE")) {
			HttpResponse<String> response = send(method, "/any/" + shard);
			assertThat(response.statusCode()).isEqualTo(502);
			assertThat(response.body()).contains("may have been executed");
			assertThat(this.connections.getAndSet(0)).isOne();
		}
		assertThat(send("GET", "/shard/" + shard).statusCode()).isEqualTo(502);
		assertThat(this.connections).hasValue(2);
		assertThat(send("POST", "/once/" + shard).statusCode()).isEqualTo(502);
		assertThat(this.connections).hasValue(4);
	}

	@Test
	void onlyAnOwnerCanDeclineARequestWhichIsThenSentAgain() throws Exception {
		String path = "/any/" + shardOfABrokenOwner();
		serve((socket) -> {
			byte[] head = new byte[4096];
			Matcher hop = Pattern.compile("Sm-Hop: (.*)")
				.matcher(new String(head, 0, socket.getInputStream().read(head), StandardCharsets.US_ASCII));
			assertThat(hop.find()).isTrue();
			long token = this.instance.bean(ForwardingSigner.class)
				.read(hop.group(1), new ForwardingSigner.Bound("broken", "POST", path))
				.token();
			int attempt = this.connections.get();
			String mark = (attempt == 1)
					? UnverifiableException.HEADER + ": "
							+ new UnverifiableException(hop.group(1), "not yet").headers()
								.get(UnverifiableException.HEADER)
					: ForwardingInfo.NOT_HERE + ": " + ((attempt == 2) ? token : token + 1);
			write(socket, "HTTP/1.1 421 X\r\nConnection: close\r\nContent-Length: 1\r\n" + mark + "\r\n\r\n" + attempt);
			socket.close();
		});
		HttpResponse<String> response = send("POST", path);
		assertThat(response.statusCode()).isEqualTo(421);
		assertThat(response.body()).isEqualTo("3");
	}

	@Test
	void aForwardedRequestRunsOnlyInItsEpochAndInTimeAndIsNeverForwardedAgain() throws Exception {
		String foreign = shardOfABrokenOwner();
		Shard own = this.instance.manager().held().iterator().next();
		assertThat(sendForwarded(own.id(), own.epoch(), Long.MAX_VALUE).statusCode()).isEqualTo(200);
		for (HttpResponse<String> response : List.of(sendForwarded(own.id(), own.epoch() - 1, Long.MAX_VALUE),
				sendForwarded(own.id(), own.epoch(), 1), sendForwarded(foreign, 0, Long.MAX_VALUE))) {
			assertThat(response.statusCode()).isEqualTo(421);
			assertThat(response.headers().firstValue(ForwardingInfo.NOT_HERE)).contains("7");
		}
	}

	private HttpResponse<String> sendForwarded(String shard, long epoch, long expiry) throws Exception {
		ClientView client = new ClientView("http", "a", 80, "10.0.0.1", "10.0.0.1", 1, List.of(), "", "");
		String signature = this.instance.bean(ForwardingSigner.class)
			.write(new ForwardingInfo(7, epoch, expiry, client),
					new ForwardingSigner.Bound("p1", "GET", "/any/" + shard));
		return this.client.send(HttpRequest.newBuilder(URI.create(this.instance.url() + "/any/" + shard))
			.header(ForwardingInfo.HEADER, signature)
			.build(), BodyHandlers.ofString());
	}

	@Test
	void anOwnerThatSaysNothingIsNotWaitedForForEver() throws Exception {
		String shard = shardOfABrokenOwner("sm.routing.forward.timeout=500ms");
		serve((socket) -> socket.getInputStream().transferTo(OutputStream.nullOutputStream()));
		HttpResponse<String> response = send("GET", "/shard/" + shard);
		assertThat(response.statusCode()).isEqualTo(504);
		assertThat(response.body()).contains("500 ms");
	}

	@Test
	@Tag("full")
	void aClientMayPauseItsUploadForLongerThanTheTimeout() throws Exception {
		String shard = shardOfABrokenOwner("sm.routing.forward.timeout=3s");
		serve((socket) -> {
			answer(socket, "HTTP/1.1 100 Continue\r\n\r\n", false);
			assertThat(socket.getInputStream().readNBytes(15_999)).hasSize(15_999);
			answer(socket, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", true);
		});
		URI url = URI.create(this.instance.url());
		try (Socket slow = new Socket(url.getHost(), url.getPort())) {
			String begin = "POST /body/" + shard + " HTTP/1.1\r\nHost: a\r\nContent-Length: 16000\r\n\r\n";
			slow.getOutputStream().write(begin.getBytes(StandardCharsets.US_ASCII));
			slow.getOutputStream().write(new byte[8000]);
			assertThat(new CountDownLatch(1).await(3600, TimeUnit.MILLISECONDS)).isFalse();
			slow.getOutputStream().write(new byte[8000]);
			byte[] response = new byte[4096];
			int length = slow.getInputStream().read(response);
			assertThat(new String(response, 0, length, StandardCharsets.US_ASCII)).startsWith("HTTP/1.1 200");
		}
	}

	@Test
	void anAnswerThatBreaksBeforeItWasSentOnIsABadGateway() throws Exception {
		String shard = shardOfABrokenOwner();
		serve((socket) -> answer(socket, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\nX-A: b\r\n\r\nhello"));
		HttpResponse<String> response = send("GET", "/shard/" + shard);
		assertThat(response.statusCode()).isEqualTo(502);
		assertThat(response.headers().firstValue("X-A")).isEmpty();
	}

	@Test
	void anAnswerThatBreaksLaterIsNotPassedOffAsComplete() throws Exception {
		String shard = shardOfABrokenOwner();
		String body = "x".repeat(100_000);
		serve((socket) -> write(socket,
				head(socket).contains("?events")
						? "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n"
								+ "3\r\n:\n\n\r\n"
						: "HTTP/1.1 200 OK\r\nContent-Length: 900000\r\n\r\n" + body));
		assertThatIOException().isThrownBy(() -> send("GET", "/shard/" + shard));
		// https://github.com/api7/aisix/pull/198
		assertThatIOException().isThrownBy(() -> send("GET", "/shard/" + shard + "?events"));
	}

	@Test
	void aRefusedForwardingHeaderIsReported() throws Exception {
		String shard = shardOfABrokenOwner("sm.routing.forward.owner-wait=200ms");
		serve((socket) -> {
			String head = head(socket);
			String signature = head.contains("POST") ? head.replaceAll("(?s).*Sm-Hop: (\\S+).*", "$1") : "another";
			String mark = new UnverifiableException(signature, "the clocks differ").headers()
				.get(UnverifiableException.HEADER);
			try (socket) {
				write(socket, "HTTP/1.1 403 Forbidden\r\nConnection: close\r\nContent-Length: 0\r\n"
						+ UnverifiableException.HEADER + ": " + mark + "\r\n\r\n");
			}
		});
		assertThat(send("GET", "/shard/" + shard).statusCode()).as("the application's own answer").isEqualTo(403);
		assertThat(this.connections).hasValue(1);
		HttpResponse<String> response = send("POST", "/body/" + shard);
		assertThat(response.statusCode()).isEqualTo(503);
		assertThat(response.body()).contains("the clocks differ", "not executed");
	}

	/** See https://github.com/unjs/httpxy/pull/170. */
	@Test
	void anEarlyResponseDoesNotEndTheUpload() throws Exception {
		String shard = shardOfABrokenOwner();
		serve((socket) -> {
			head(socket);
			write(socket, "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 303 See Other\r\nTransfer-Encoding: chunked\r\n\r\n");
			// the chunks also end with an empty line
			String echo = head(socket).replaceAll("\\s", "");
			write(socket, Integer.toHexString(echo.length()) + "\r\n" + echo + "\r\n0\r\n\r\n");
		});
		URI url = URI.create(this.instance.url());
		try (Socket client = new Socket(url.getHost(), url.getPort())) {
			write(client,
					"POST /body/" + shard + " HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n");
			assertThat(head(client)).startsWith("HTTP/1.1 303").doesNotContain(":status");
			write(client, "4\r\nrest\r\n0\r\n\r\n");
			assertThat(head(client)).contains("1x4rest0");
		}
	}

	/** See https://github.com/cloud-in-a-bottle/cloud-in-a-bottle/pull/211. */
	@Test
	@Tag("full")
	void theResponseToAChunkedUploadMayComeAfterTheTimeoutOfConnections() throws Exception {
		assumeTrue(getClass() == BrokenOwnerTests.class, "the timeout is Tomcat's");
		String shard = shardOfABrokenOwner("server.tomcat.connection-timeout=1s");
		URI url = URI.create(this.instance.url());
		serve((socket) -> {
			head(socket);
			write(socket, "HTTP/1.1 100 Continue\r\n\r\n");
			head(socket);
			// ends at the timeout of a younger connection
			try (Socket idle = new Socket(url.getHost(), url.getPort())) {
				idle.getInputStream().readAllBytes();
			}
			write(socket, "HTTP/1.1 204 No Content\r\n\r\n");
		});
		try (Socket client = new Socket(url.getHost(), url.getPort())) {
			write(client, "POST /body/" + shard
					+ " HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n");
			assertThat(head(client)).startsWith("HTTP/1.1 204");
		}
	}

	private static String head(Socket socket) throws IOException {
		StringBuilder head = new StringBuilder();
		for (int next = 0; next >= 0 && head.indexOf("\r\n\r\n") < 0; head.append((char) next)) {
			next = socket.getInputStream().read();
		}
		return head.toString();
	}

	private static void write(Socket socket, String text) throws IOException {
		socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
	}

	// https://github.com/hahwul/gori/issues/1214
	// https://github.com/netty/netty/issues/667
	@Test
	void aConnectionEndsAfterARequestWhoseEndIsAmbiguous() throws Exception {
		String target = " /any/" + shardOfABrokenOwner() + " HTTP/1.1\r\nHost: a\r\n";
		BlockingQueue<Integer> afterResponse = new LinkedBlockingQueue<>();
		serve((socket) -> {
			head(socket);
			write(socket, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
			try (socket) {
				afterResponse.add(socket.getInputStream().read());
			}
			catch (SocketException reset) {
				afterResponse.add(-1);
			}
		});
		URI url = URI.create(this.instance.url());
		for (String request : List.of("head" + target,
				"GET" + target + "Sec-WebSocket-Key1: 1\r\nSec-WebSocket-Key2: 2\r\nContent-Length: 0\r\n")) {
			try (Socket client = new Socket(url.getHost(), url.getPort())) {
				write(client, request + "\r\n");
				assertThat(head(client)).startsWith("HTTP/1.1 200");
				assertThat(afterResponse.poll(20, TimeUnit.SECONDS)).as(request).isEqualTo(-1);
			}
		}
	}

	@Test
	void aValveWithoutAsyncSupportDoesNotStopForwarding() throws Exception {
		assumeTrue(getClass() == BrokenOwnerTests.class, "valves are Tomcat's");
		String shard = shardOfABrokenOwner("spring.main.sources=" + BlockingValve.class.getName());
		serve((socket) -> answer(socket, "HTTP/1.1 426 X\r\nUpgrade: websocket\r\nContent-Length: 2\r\n\r\nok"));
		HttpResponse<String> response = send("GET", "/shard/" + shard);
		assertThat(response.body()).isEqualTo("ok");
		assertThat(response.headers().allValues("Upgrade")).as("belongs to status 426").containsExactly("websocket");
		assertThat(this.instance.bean(BlockingValve.class).requests).hasValue(1);
	}

	@Test
	void aConnectionEndsAfterALargeUploadWithoutALength() throws Exception {
		String shard = shardOfABrokenOwner();
		try (Socket client = connect(
				"POST /body/" + shard + " HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n");
				Socket owner = accept("HTTP/1.1 100 Continue\r\n\r\n")) {
			write(client, "10001\r\n" + "x".repeat(0x10001) + "\r\n0\r\n\r\n");
			new Scanner(owner.getInputStream(), StandardCharsets.ISO_8859_1).findWithinHorizon("\r\n\r\n", 0);
			write(owner, "HTTP/1.1 204 No Content\r\n\r\n");
			assertThat(head(client)).startsWith("HTTP/1.1 204");
			serve((next) -> answer(next, "HTTP/1.1 204 No Content\r\n\r\n"));
			var response = this.client.sendAsync(request("POST", "/any/" + shard), BodyHandlers.discarding());

			assertThat(owner.getInputStream().read()).isEqualTo(-1);
			assertThat(response.get().statusCode()).isEqualTo(204);
		}
	}

	@Test
	void aSlowOwnerGetsTheLastMessagesOfASocket() throws Exception {
		this.server.setReceiveBufferSize(4096);
		try (Socket client = connect(KindsOfRequestContract.handshake("/any/" + shardOfABrokenOwner(), "Upgrade"));
				Socket owner = accept("HTTP/1.1 101 X\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")) {
			assertThat(head(client)).startsWith("HTTP/1.1 101");
			client.getOutputStream().write(new byte[16_000]);
			client.shutdownOutput();
			client.getInputStream().readAllBytes();
			write(owner, "reply");

			assertThat(owner.getInputStream().readAllBytes()).hasSize(16_000);
		}
	}

	@Test
	@Tag("full")
	void theUploadsOfOneConnectionAreBounded() throws Exception {
		String path = pathOverTomcatsHttp2();
		List<Socket> sockets = new ArrayList<>();
		try (Socket client = connect(PREFACE)) {
			for (int upload = 0; upload < 20; upload++) {
				write(client, frame(HEADERS, 4, 2 * upload + 1, fields("POST", path)));
				sockets.add(this.server.accept());
			}
			serve((socket) -> answer(socket, "HTTP/1.1 204 No Content\r\n\r\n"));
			write(client, frame(HEADERS, 4, 41, fields("POST", path)));
			try (Socket other = connect("POST " + path + " HTTP/1.1\r\nHost: a\r\nContent-Length: 9000\r\n\r\n")) {
				assertThat(head(other)).startsWith("HTTP/1.1 204");
			}
			assertThat(new Scanner(client.getInputStream(), StandardCharsets.ISO_8859_1)
				.findWithinHorizon("too many uploads", 0)).isNotNull();
		}
		finally {
			for (Socket socket : sockets) {
				socket.close();
			}
		}
	}

	@Test
	void theEndOfADownloadWaitsForTheClientsWindow() throws Exception {
		String path = pathOverTomcatsHttp2();
		serve((socket) -> answer(socket, "HTTP/1.1 200 OK\r\nContent-Length: 66000\r\n\r\n" + "x".repeat(66_000)));
		try (Socket client = connect(PREFACE)) {
			client.setSoTimeout(15_000);
			write(client, frame(HEADERS, 5, 1, fields("GET", path)));
			DataInputStream frames = new DataInputStream(client.getInputStream());
			int received = 0;
			while (received < 66_000) {
				int head = frames.readInt();
				frames.skipNBytes(5L + (head >> 8));
				boolean data = (head & 0xff) == 0;
				received += data ? head >> 8 : 0;
				if (data && received == 65_535) {
					write(client, frame(WINDOW_UPDATE, 0, 0, "\0\1\0\0") + frame(WINDOW_UPDATE, 0, 1, "\0\1\0\0"));
				}
			}
			assertThat(received).isEqualTo(66_000);
		}
	}

	@Test
	void aBodyThatItsClientHasResetIsNotForwardedAsComplete() throws Exception {
		String path = pathOverTomcatsHttp2();
		BlockingValve valve = this.instance.bean(BlockingValve.class);
		serve((socket) -> answer(socket, "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n"));
		for (String length : List.of("", "\0\16content-length\1" + 5)) {
			int before = valve.requests.get();
			try (Socket client = connect(PREFACE)) {
				valve.first = (request) -> {
					write(client, frame(RST_STREAM, 0, 1, "\0\0\0\b"));
					Awaitility.await().until(() -> request.getAttribute(RequestDispatcher.ERROR_EXCEPTION) != null);
				};
				write(client, frame(HEADERS, 4, 1, fields("DELETE", path) + length));
				Awaitility.await().until(() -> valve.passed.get() > before);
			}
		}
		valve.first = (request) -> {
		};

		assertThat(send("GET", path).statusCode()).isEqualTo(204);
		assertThat(this.connections).hasValue(1);
	}

	@Test
	@Tag("full")
	void aClientThatOpensNoWindowIsGivenUp() throws Exception {
		String path = pathOverTomcatsHttp2();
		this.instance.bean(BlockingValve.class).http2().setStreamWriteTimeout(200);
		try (Socket client = connect(PREFACE + frame(HEADERS, 5, 1, fields("GET", path)));
				Socket owner = accept(
						"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n14000\r\n" + "x".repeat(0x14000))) {
			assertThat(owner.getInputStream().read()).isEqualTo(-1);
			assertThat(new Scanner(client.getInputStream(), StandardCharsets.ISO_8859_1)
				.findWithinHorizon(frame(RST_STREAM, 0, 1, "...."), 0)).isNotNull();
		}
	}

	@Test
	void aClientThatDoesNotReadBlocksNoSharedThread() throws Exception {
		String path = pathOverTomcatsHttp2();
		serve((socket) -> {
			answer(socket, "HTTP/1.1 200 OK\r\n\r\n", false);
			while (true) {
				socket.getOutputStream().write(new byte[65536]);
			}
		});
		try (Socket client = connect(PREFACE + frame(HEADERS, 5, 1, fields("GET", path)))) {
			write(client, frame(WINDOW_UPDATE, 0, 0, "@\0\0\0") + frame(WINDOW_UPDATE, 0, 1, "@\0\0\0"));

			List<String> writers = Awaitility.await()
				.until(() -> Thread.getAllStackTraces()
					.values()
					.stream()
					.map(Arrays::toString)
					.filter((stack) -> stack.contains("ResponseBody.writeAll"))
					.toList(), (stacks) -> !stacks.isEmpty());

			assertThat(writers).noneMatch((stack) -> stack.contains("IOReactor"));
		}
	}

	@Test
	void anEventStreamThatOpensWhileItsShardLeavesEnds() throws Exception {
		assumeTrue(getClass() != WebFluxBrokenOwnerTests.class, "the method blocks");
		shardOfABrokenOwner();
		String shard = this.instance.handler().added.iterator().next();
		RoutedApplication.Common controller = this.instance.controller();
		controller.mayLeave = new CountDownLatch(1);
		this.instance.bean(ServedShards.class).whenLeaving((left) -> controller.mayLeave.countDown());
		try (Socket client = connect("GET /silent/" + shard + " HTTP/1.0\r\n\r\n")) {
			controller.entered.await();
			this.instance.manager().move(shard, "broken");

			assertThat(client.getInputStream().readAllBytes()).asString().contains("text/event-stream");
		}
	}

	private String pathOverTomcatsHttp2() {
		assumeTrue(getClass() == BrokenOwnerTests.class, "only Tomcat needs help with this");
		return "/any/" + shardOfABrokenOwner("server.http2.enabled=true",
				"spring.main.sources=" + BlockingValve.class.getName());
	}

	private static String frame(int type, int flags, int stream, String payload) {
		return "\0\0%c%c%c\0\0\0%c%s".formatted(payload.length(), type, flags, stream, payload);
	}

	private static String fields(String method, String path) {
		// the method, the scheme, the path and the authority, by their numbers in HPACK
		return "\2%c%s\6\4http\4%c%s\1\1a".formatted(method.length(), method, path.length(), path);
	}

	private Socket connect(String request) throws IOException {
		Socket client = new Socket("127.0.0.1", URI.create(this.instance.url()).getPort());
		client.setSoTimeout(20_000);
		write(client, request);
		return client;
	}

	private Socket accept(String response) throws IOException {
		this.server.setSoTimeout(20_000);
		Socket owner = this.server.accept();
		owner.setSoTimeout(20_000);
		head(owner);
		write(owner, response);
		return owner;
	}

	@Test
	void garbageIsABadGateway() throws Exception {
		String shard = shardOfABrokenOwner();
		serve((socket) -> answer(socket, "no http at all\r\n\r\n"));
		assertThat(send("POST", "/body/" + shard).statusCode()).isEqualTo(502);
	}

	@Test
	void withoutForwardingARequestForOthersIsMisdirected() throws Exception {
		String shard = shardOfABrokenOwner("sm.routing.forward.enabled=false");
		HttpResponse<String> response = send("GET", "/shard/" + shard);
		assertThat(response.statusCode()).isEqualTo(421);
		assertThat(response.body()).contains("owned by another instance");
	}

	private String shardOfABrokenOwner(String... properties) {
		String prefix = "/broken-" + this.server.getLocalPort();
		this.instance = start(prefix, "p1", properties);
		OwnershipSettings settings = TestSettings.participant(prefix, "broken")
			.withAddress(URI.create("http://localhost:" + this.server.getLocalPort()));
		this.owner = new ShardingRuntime(this.instance.bean(CoordinationStore.class), settings,
				List.of(TestSettings.service("routed", 8)), HandlerExecutors.create("broken-", false));
		this.owner.register("routed", ShardCallback.NONE);
		this.owner.start();
		Awaitility.await()
			.atMost(Duration.ofSeconds(20))
			.until(() -> this.instance.manager().assignment().shardsOf("broken").size() == 4
					&& this.instance.servesHalf());
		return this.instance.manager().assignment().shardsOf("broken").first();
	}

	private static void answer(Socket socket, String text) throws IOException {
		answer(socket, text, true);
	}

	private static void answer(Socket socket, String text, boolean close) throws IOException {
		assertThat(socket.getInputStream().read(new byte[4096])).isPositive();
		socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
		if (close) {
			socket.close();
		}
	}

	private void serve(Behaviour behaviour) {
		Thread thread = new Thread(() -> {
			while (!this.server.isClosed()) {
				try (Socket socket = this.server.accept()) {
					this.connections.incrementAndGet();
					behaviour.take(socket);
				}
				catch (Exception | AssertionError ex) {
					// without this thread, further requests would wait in the backlog
				}
			}
		});
		thread.setDaemon(true);
		thread.start();
	}

	private HttpResponse<String> send(String method, String path) throws Exception {
		return this.client.send(request(method, path), BodyHandlers.ofString());
	}

	private HttpRequest request(String method, String path) {
		return HttpRequest.newBuilder(URI.create(this.instance.url() + path))
			.timeout(Duration.ofSeconds(30))
			.method(method, BodyPublishers.noBody())
			.build();
	}

	/** Adds a valve with Tomcat's default, which is no async support. */
	static class BlockingValve implements WebServerFactoryCustomizer<TomcatServletWebServerFactory> {

		private final AtomicInteger requests = new AtomicInteger();

		private final AtomicInteger passed = new AtomicInteger();

		private volatile ThrowingConsumer<Request> first = (request) -> {
		};

		private volatile Connector connector;

		Http2Protocol http2() {
			return (Http2Protocol) this.connector.findUpgradeProtocols()[0];
		}

		@Override
		public void customize(TomcatServletWebServerFactory factory) {
			factory.addConnectorCustomizers((connector) -> this.connector = connector);
			factory.addContextValves(new ValveBase() {

				@Override
				public void invoke(Request request, Response response) throws IOException, ServletException {
					BlockingValve.this.requests.incrementAndGet();
					BlockingValve.this.first.accept(request);
					getNext().invoke(request, response);
					BlockingValve.this.passed.incrementAndGet();
				}

			});
		}

	}

	/** What the owner does with a connection. */
	@FunctionalInterface
	private interface Behaviour {

		void take(Socket socket) throws Exception;

	}

}
