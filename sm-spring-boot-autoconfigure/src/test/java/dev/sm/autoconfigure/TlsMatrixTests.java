package dev.sm.autoconfigure;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.TrustManager;

import dev.sm.fixture.ConsulServerFixture;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.fixture.TcpProxyFixture;
import dev.sm.fixture.TestAuthority;
import dev.sm.internal.coordination.consul.ConsulCoordinationStore;
import dev.sm.internal.coordination.etcd.EtcdCoordinationStore;
import dev.sm.internal.storage.redis.RedisNodeFactory;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeStorage;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Every client that speaks TLS, before servers with every kind of certificate: each talks
 * to the right one, and to none of the others, and says why.
 */
@Tag("full")
@Timeout(180)
class TlsMatrixTests {

	@TempDir
	private static Path directory;

	private static SSLContext trusting;

	private static final List<Closeable> open = new ArrayList<>();

	/** Ports of Redis, etcd and Consul in plain text. */
	private static Map<String, Integer> servers;

	/** Certificates by what is right or wrong about them. */
	private static Map<String, SSLContext> certificates;

	/** Clients by what they show: each trusts the authority. */
	private static Map<String, SSLContext> clients;

	/** Lets in whom the authority has signed. */
	private static SSLContext demanding;

	@BeforeAll
	static void start() throws Exception {
		TestAuthority authority = TestAuthority.create(directory, "authority");
		TestAuthority another = TestAuthority.create(directory, "another");
		trusting = authority.trusting();
		certificates = Map.of("right", authority.server("right", "ip:127.0.0.1"), "other-host",
				authority.server("other-host", "ip:192.0.2.1"), "expired",
				authority.server("expired", "ip:127.0.0.1", "-startdate", "-10d", "-validity", "5"), "other-authority",
				another.server("stranger", "ip:127.0.0.1"));
		demanding = context(authority.keys("demanding", "ip:127.0.0.1"), authority);
		clients = Map.of("right", context(authority.keys("client", "dns:client"), authority), "expired",
				context(authority.keys("late", "dns:client", "-startdate", "-10d", "-validity", "5"), authority),
				"other-authority", context(another.keys("other", "dns:client"), authority), "none", trusting);
		RedisServerFixture redis = RedisServerFixture.start();
		open.add(redis::close);
		Server etcd = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
			.addService(new Keys())
			.build()
			.start();
		open.add(etcd::shutdownNow);
		ConsulServerFixture consul = ConsulServerFixture.shared();
		servers = Map.of("redis", URI.create(redis.url()).getPort(), "etcd", etcd.getPort(), "consul", consul.port());
	}

	private static SSLContext context(KeyManager shown, TestAuthority trusted) throws Exception {
		SSLContext context = SSLContext.getInstance("TLS");
		context.init(new KeyManager[] { shown }, new TrustManager[] { trusted.trust() }, null);
		return context;
	}

	@AfterAll
	static void stop() throws IOException {
		for (Closeable each : open) {
			each.close();
		}
	}

	@ParameterizedTest
	@CsvSource({ "redis", "etcd", "consul" })
	void theRightOneIsSpokenTo(String client) throws Exception {
		try (TcpProxyFixture server = terminator(certificates.get("right"), servers.get(client), false)) {
			// a first handshake may outlast a request where much else is going on
			Awaitility.await().atMost(Duration.ofSeconds(60)).until(() -> ask(client, server.port()).isEmpty());
		}
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			redis   | other-host      | No subject alternative names matching
			redis   | expired         | validity check failed
			redis   | other-authority | unable to find valid certification path
			etcd    | other-host      | No subject alternative names matching
			etcd    | expired         | validity check failed
			etcd    | other-authority | unable to find valid certification path
			consul  | other-host      | No subject alternative names matching
			consul  | expired         | validity check failed
			consul  | other-authority | unable to find valid certification path
			""")
	void noOtherIs(String client, String certificate, String reason) throws Exception {
		try (TcpProxyFixture server = terminator(certificates.get(certificate), servers.get(client), false)) {
			String refusal = Awaitility.await()
				.atMost(Duration.ofSeconds(60))
				.until(() -> ask(client, server.port()), (response) -> response.isEmpty() || response.contains(reason));
			assertThat(refusal).contains(reason);
		}
	}

	@ParameterizedTest
	@CsvSource({ "redis", "etcd", "consul" })
	void noServerWithoutTlsIs(String client) throws Exception {
		assertThat(ask(client, servers.get(client))).isNotEmpty();
	}

	@ParameterizedTest
	@CsvSource({ "redis", "etcd", "consul" })
	void aServerThatAsksForACertificateIsShownTheBundles(String client) throws Exception {
		try (TcpProxyFixture server = terminator(demanding, servers.get(client), true)) {
			Awaitility.await()
				.atMost(Duration.ofSeconds(60))
				.until(() -> ask(client, server.port(), clients.get("right")).isEmpty());
			for (String wrong : List.of("none", "expired", "other-authority")) {
				assertThat(ask(client, server.port(), clients.get(wrong))).as(wrong).isNotEmpty();
			}
		}
	}

	@Test
	void theAuthorityOfTheBundleIsNeededAtAll() throws Exception {
		SSLContext jvm = SSLContext.getDefault();
		try (TcpProxyFixture server = terminator(certificates.get("right"), servers.get("redis"), false)) {
			assertThat(redis(server.port(), jvm)).contains("unable to find valid certification path");
		}
	}

	/** What went wrong, or nothing. */
	private static String ask(String client, int port) throws Exception {
		return ask(client, port, trusting);
	}

	private static String ask(String client, int port, SSLContext ssl) throws Exception {
		return switch (client) {
			case "redis" -> redis(port, ssl);
			case "etcd" -> etcd(port, ssl);
			default -> consul(port, ssl);
		};
	}

	private static String redis(int port, SSLContext trusted) throws Exception {
		try (NodeStorage node = new RedisNodeFactory().create(
				new NodeConfig("n1", "rediss://127.0.0.1:" + port, null, null, Duration.ofSeconds(5), () -> trusted))) {
			return outcome(() -> node.execute(new NodeCommand.Ping()).toCompletableFuture().get(20, TimeUnit.SECONDS));
		}
	}

	private static String etcd(int port, SSLContext ssl) throws Exception {
		try (EtcdCoordinationStore store = new EtcdCoordinationStore(new EtcdCoordinationStore.Settings(
				List.of(URI.create("https://127.0.0.1:" + port)), null, null, ssl, Duration.ofSeconds(5)))) {
			return outcome(() -> store.get("/k").toCompletableFuture().get(20, TimeUnit.SECONDS));
		}
	}

	private static String consul(int port, SSLContext ssl) throws Exception {
		try (ConsulCoordinationStore store = new ConsulCoordinationStore(
				new ConsulCoordinationStore.Settings(URI.create("https://127.0.0.1:" + port),
						ConsulServerFixture.shared()::storeToken, ssl, "/sm", Duration.ofSeconds(1)))) {
			return outcome(() -> store.get("/sm/k").toCompletableFuture().get(20, TimeUnit.SECONDS));
		}
	}

	private static String outcome(Call call) throws Exception {
		try {
			call.run();
			return "";
		}
		catch (Exception ex) {
			List<Throwable> causes = new ArrayList<>();
			for (Throwable cause = ex; cause != null && causes.size() < 20; cause = cause.getCause()) {
				causes.add(cause);
			}
			return causes.stream().map(Throwable::toString).collect(Collectors.joining(" <- "));
		}
	}

	/** Asks something. */
	@FunctionalInterface
	private interface Call {

		void run() throws Exception;

	}

	/** Answers that there is no key. */
	private static final class Keys extends KVGrpc.KVImplBase {

		@Override
		public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
			observer.onNext(RangeResponse.getDefaultInstance());
			observer.onCompleted();
		}

	}

	/** Takes TLS off what comes, and passes it on. */
	private static TcpProxyFixture terminator(SSLContext certificate, int target, boolean demanding)
			throws IOException {
		SSLServerSocket socket = (SSLServerSocket) certificate.getServerSocketFactory()
			.createServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
		SSLParameters parameters = socket.getSSLParameters();
		parameters.setApplicationProtocols(new String[] { "h2", "http/1.1" });
		parameters.setNeedClientAuth(demanding);
		socket.setSSLParameters(parameters);
		return TcpProxyFixture.start(socket, target);
	}

}
