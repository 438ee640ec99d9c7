package dev.sm.internal.storage.redis;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

import dev.sm.fixture.RedisServerFixture;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.NodeUnavailableException;
import io.lettuce.core.RedisCredentials;
import io.lettuce.core.RedisCredentialsProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import reactor.core.publisher.Mono;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The first error of a server that is not reachable; {@code MistakesTests} has more of
 * them.
 */
@Timeout(120)
class ConnectionFailuresTests {

	private static final Duration LONG_TIMEOUT = Duration.ofSeconds(60);

	private static final String WRONG = "WRONGPASS invalid username-password pair or user is disabled.";

	@Test
	void endThatOvertookTheReasonIsNotBelieved() throws Exception {
		try (Scripted server = new Scripted(List.of("", "-" + WRONG + "\r\n"))) {
			assertMessageContains(node(server), "correct 'sm.cache.pools.*.nodes.n1.username'", "(WRONGPASS)");
		}
	}

	@Test
	void endBeforeTheClientWasReadyIsAnEndWithoutAReason() {
		assertThat(ConnectionFailures.isUnexplained(new IllegalStateException("RedisHandshakeHandler not registered")))
			.isTrue();
	}

	@Test
	void refusalOfNettysNativeTransportNamesTheProperty() {
		ConnectException refused = new ConnectException(
				"finishConnect(..) failed with error(-111): Connection refused: /127.0.0.1:1");
		assertThat(new ConnectionFailures("n1", PropertyNames.ofNode("n1", false), false).notConnected(refused))
			.hasMessageEndingWith("Connection refused: start the server, or correct 'sm.cache.pools.*.nodes.n1.url'");
	}

	@Test
	void refusalInAnotherLanguageNamesTheProperty() {
		ConnectException refused = new ConnectException("Verbindungsaufbau abgelehnt: /127.0.0.1:1");
		assertThat(new ConnectionFailures("n1", PropertyNames.ofNode("n1", false), false).notConnected(refused))
			.hasMessageEndingWith("abgelehnt: start the server, or correct 'sm.cache.pools.*.nodes.n1.url'");
	}

	@Test
	void endWithoutAReasonNamesWhatMayBeOne() throws Exception {
		try (Scripted server = new Scripted(List.of("", ""))) {
			assertMessageContains(node(server), "without a reason", "'maxclients'",
					"'sm.cache.pools.*.nodes.n1.password'",
					"'sm.cache.pools.*.nodes.n1.url' must begin with rediss://");
		}
	}

	@Test
	void fullServerWithAPasswordIsReportedAsFull() throws Exception {
		try (RedisServerFixture server = RedisServerFixture.start("--maxclients", "1");
				Socket taken = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
			taken.getOutputStream().write("PING\r\n".getBytes(StandardCharsets.UTF_8));
			assertThat(taken.getInputStream().read()).isEqualTo('+');
			for (int i = 0; i < 10; i++) {
				assertMessageContains(node(server.url().replace("//", "//:secret@")), "raise 'maxclients'");
			}
		}
	}

	@Test
	void wrongPasswordOfBootsFactoryNamesBootsProperty() {
		try (RedisServerFixture server = RedisServerFixture.start("--requirepass", "right")) {
			RedisStandaloneConfiguration standalone = new RedisStandaloneConfiguration("127.0.0.1", server.port());
			assertMessageContains(ofFactory(standalone, LettuceClientConfiguration.defaultConfiguration()),
					"set 'spring.data.redis.password'");
			standalone.setPassword("wrong");
			assertMessageContains(ofFactory(standalone, LettuceClientConfiguration.defaultConfiguration()),
					"'spring.data.redis.password' (WRONGPASS)");
			standalone.setUsername("default");
			standalone.setPassword("right");
			try (NodeStorage node = ofFactory(standalone, LettuceClientConfiguration.defaultConfiguration())) {
				assertThat(node.execute(new NodeCommand.Ping()).toCompletableFuture()).succeedsWithin(LONG_TIMEOUT);
			}
		}
	}

	/** Lettuce waits for these beside the connection, and may see its end first. */
	@Test
	void wrongCredentialsThatComeLaterAreNamedWhateverIsSeenFirst() {
		LettuceClientConfiguration later = LettuceClientConfiguration.builder()
			.redisCredentialsProviderFactory(new RedisCredentialsProviderFactory() {

				@Override
				public RedisCredentialsProvider createCredentialsProvider(RedisConfiguration configuration) {
					return () -> Mono.just(RedisCredentials.just("default", "wrong"));
				}

			})
			.build();
		try (RedisServerFixture server = RedisServerFixture.start("--requirepass", "right")) {
			for (int i = 0; i < 10; i++) {
				assertMessageContains(ofFactory(new RedisStandaloneConfiguration("127.0.0.1", server.port()), later),
						"'spring.data.redis.password'");
			}
		}
	}

	private static NodeStorage ofFactory(RedisStandaloneConfiguration server, LettuceClientConfiguration client) {
		return RedisNodes.ofConnectionFactory(new LettuceConnectionFactory(server, client), LONG_TIMEOUT);
	}

	private static NodeStorage node(Scripted server) {
		return node("redis://127.0.0.1:" + server.socket.getLocalPort());
	}

	private static NodeStorage node(String url) {
		return new RedisNodeFactory().create(new NodeConfig("n1", url, null, null, LONG_TIMEOUT, null));
	}

	private static void assertMessageContains(NodeStorage node, String... words) {
		try (node) {
			assertThat(node.execute(new NodeCommand.Ping()).toCompletableFuture()).failsWithin(LONG_TIMEOUT)
				.withThrowableThat()
				.withCauseInstanceOf(NodeUnavailableException.class)
				.withMessageContaining("node 'n1' is not reachable")
				.withMessageContainingAll(words);
		}
	}

	/** Answers each connection with a text and ends it. */
	private static final class Scripted implements AutoCloseable {

		private final ServerSocket socket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

		Scripted(List<String> responses) throws IOException {
			Thread thread = new Thread(() -> responses.forEach(this::respond), "scripted-redis");
			thread.setDaemon(true);
			thread.start();
		}

		private void respond(String text) {
			try (Socket connection = this.socket.accept()) {
				connection.getInputStream().read();
				connection.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
			}
			catch (IOException ex) {
				// the test has ended
			}
		}

		@Override
		public void close() throws IOException {
			this.socket.close();
		}

	}

}
