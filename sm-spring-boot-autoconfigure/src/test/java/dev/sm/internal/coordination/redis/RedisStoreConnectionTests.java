package dev.sm.internal.coordination.redis;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Session;
import dev.sm.coordination.StoreAccessException;
import dev.sm.coordination.Transaction;
import dev.sm.fixture.Ports;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.fixture.SelfSignedCertificate;
import dev.sm.fixture.TcpProxyFixture;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisCredentials;
import io.lettuce.core.RedisCredentialsProvider;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.Lifecycle;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** The Redis store connects wherever the application can, and quotes refusals. */
@Tag("full")
class RedisStoreConnectionTests {

	private static final String HOST = "127.0.0.1";

	private static final Duration TTL = Duration.ofMinutes(1);

	private final List<AutoCloseable> opened = new ArrayList<>();

	@TempDir
	private Path directory;

	@AfterEach
	void close() throws Exception {
		for (AutoCloseable each : this.opened) {
			each.close();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void applicationWithTlsAndTheDocumentedUserMayExhaustItsPool(String client) throws Exception {
		SelfSignedCertificate certificate = SelfSignedCertificate.create(this.directory);
		String file = certificate.certificateFile().toString();
		int port = Ports.free();
		RedisServerFixture server = redis("--tls-port", "" + port, "--tls-cert-file", file, "--tls-key-file",
				certificate.keyFile().toString(), "--tls-ca-cert-file", file, "--tls-auth-clients", "no");
		Matcher documented = Pattern.compile("ACL SETUSER sm .*")
			.matcher(Files.readString(Path.of("../docs/coordination-stores.md")));
		assertThat(documented.find()).isTrue();
		assertThat(server.execute(documented.group().split(" "))).isEqualTo("+OK");
		new ApplicationContextRunner()
			.withClassLoader(new FilteredClassLoader(client.equals("jedis") ? "io.lettuce" : "redis.clients"))
			.withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class, DataRedisAutoConfiguration.class,
					SmAutoConfiguration.class))
			.withPropertyValues("sm.coordination.type=redis", "spring.data.redis.client-type=" + client,
					"spring.data.redis.host=" + HOST, "spring.data.redis.port=" + port, "spring.data.redis.database=3",
					"spring.data.redis.username=sm", "spring.data.redis.password=secret",
					"spring.data.redis." + client + ".pool.max-active=" + (client.equals("lettuce") ? 2 : 1),
					"spring.data.redis.ssl.bundle=redis",
					"spring.ssl.bundle.pem.redis.truststore.certificate=file:" + file)
			.run((context) -> {
				CoordinationStore store = context.getBean(CoordinationStore.class);
				try (RedisConnection only = context.getBean(RedisConnectionFactory.class).getConnection()) {
					only.openPipeline();
					only.keyCommands().del("sm:{coordination}:absent".getBytes());
					use(store);
				}
				((Lifecycle) context.getBean(RedisConnectionFactory.class)).stop();
				use(store);
				assertThat(server.execute("INFO", "keyspace")).contains("db3:keys=7").doesNotContain("db0");
			});
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void sessionOutlivesSilenceKilledConnectionsLostScriptsAndANewPassword(boolean jedis) {
		RedisServerFixture server = redis();
		server.execute("ACL", "SETUSER", "app", "on", ">first", "~*", "+@all");
		TcpProxyFixture proxy = closedLater(TcpProxyFixture.start(server.port()));
		RedisStandaloneConfiguration settings = new RedisStandaloneConfiguration(HOST, proxy.port());
		settings.setUsername("app");
		settings.setPassword("first");
		CoordinationStore store = store(
				jedis ? new JedisConnectionFactory(settings) : new LettuceConnectionFactory(settings));
		Session session = open(store);
		server.execute("SCRIPT", "FLUSH");
		server.execute("ACL", "SETUSER", "app", "resetpass", ">second");
		settings.setPassword("second");
		server.execute("CLIENT", "KILL", "USER", "app");
		eventually().untilAsserted(() -> join(session.renew()));
		// the old connections stay open and silent
		proxy.hold();
		settings.setPort(server.port());
		eventually().untilAsserted(() -> join(session.renew()));
		server.pause();
		store.close();
	}

	@Test
	void storeLeavesAHungPrimaryAndAPrimaryThatBecameAReplica() throws Exception {
		RedisServerFixture primary = redis("--repl-diskless-sync-delay", "0");
		RedisServerFixture replica = redis("--replicaof", HOST, "" + primary.port(), "--repl-diskless-sync-delay", "0");
		eventually().until(() -> primary.execute("INFO", "replication").contains("state=online"));
		Path file = Files.writeString(this.directory.resolve("sentinel.conf"), "sentinel monitor main " + HOST + " "
				+ primary.port() + " 1\nsentinel down-after-milliseconds main 1000\n");
		RedisServerFixture sentinel = redis(file.toString(), "--sentinel");
		RedisSentinelConfiguration watched = new RedisSentinelConfiguration("main",
				Set.of(HOST + ":" + sentinel.port()));
		RedisStandaloneConfiguration second = new RedisStandaloneConfiguration(HOST, replica.port());
		LettuceClientConfiguration fromReplica = LettuceClientConfiguration.builder()
			.readFrom(ReadFrom.REPLICA)
			.build();
		CoordinationStore ofReplica = store(new LettuceConnectionFactory(second, fromReplica));
		List<CoordinationStore> ofSentinel = List.of(store(new LettuceConnectionFactory(watched, fromReplica)),
				store(new JedisConnectionFactory(watched)));
		use(ofReplica);
		ofSentinel.forEach(this::use);
		primary.pause();
		eventually().until(() -> replica.execute("INFO", "replication").contains("role:master"));
		ofSentinel.forEach(this::use);
		primary.resume();
		primary.execute("REPLICAOF", HOST, "" + replica.port());
		use(ofReplica);
	}

	// https://github.com/redis/redis/issues/1083
	@Test
	void storeLeavesAReplacedPrimaryThatStillAcceptsWrites() throws Exception {
		RedisServerFixture old = redis();
		RedisServerFixture next = redis();
		Path file = Files.writeString(this.directory.resolve("sentinel.conf"),
				"sentinel monitor main " + HOST + " " + old.port() + " 1\n");
		RedisServerFixture sentinel = redis(file.toString(), "--sentinel");
		CoordinationStore store = store(new LettuceConnectionFactory(
				new RedisSentinelConfiguration("main", Set.of(HOST + ":" + sentinel.port()))));
		use(store);
		eventually().until(() -> sentinel.execute("CLIENT", "LIST").matches("(?s).*cmd=sentinel.*"));
		// another Sentinel announces its failover; this one cannot demote the old primary
		old.execute("ACL", "SETUSER", "default", "-slaveof", "-replicaof", "-client");
		sentinel.execute("PUBLISH", "__sentinel__:hello",
				String.join(",", HOST, "1", "a".repeat(40), "1", "main", HOST, "" + next.port(), "1"));
		eventually().untilAsserted(() -> {
			use(store);
			assertThat(next.execute("DBSIZE")).isEqualTo(":7");
		});
	}

	@Test
	void storeWorksOnACluster() {
		RedisServerFixture.assumeVersion(7);
		RedisServerFixture server = redis("--cluster-enabled", "yes", "--cluster-port", "" + Ports.free(),
				"--cluster-announce-ip", HOST);
		server.execute("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
		RedisClusterConfiguration cluster = new RedisClusterConfiguration(List.of(HOST + ":" + server.port()));
		use(store(new LettuceConnectionFactory(cluster)));
		server.execute("SCRIPT", "FLUSH");
		server.execute("FLUSHALL");
		use(store(new JedisConnectionFactory(cluster)));
	}

	@Test
	void refusalsAreQuotedAndTellWhetherWaitingHelps() {
		RedisServerFixture server = redis();
		server.execute("ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all");
		RedisStandaloneConfiguration settings = new RedisStandaloneConfiguration(HOST, server.port());
		settings.setUsername("app");
		settings.setPassword("secret");
		CoordinationStore store = store(new LettuceConnectionFactory(settings));
		use(store);
		Consumer<String> run = (command) -> assertThat(server.execute(command.split(" "))).doesNotStartWith("-");
		String[][] cases = { { "CONFIG SET maxmemory 1", "OOM command not allowed", "CONFIG SET maxmemory 0" },
				{ "REPLICAOF 127.0.0.1 1", "READONLY You can't write", "REPLICAOF NO ONE" },
				{ "ACL SETUSER app -zrem", "can't run this command", "ACL SETUSER app +zrem" },
				{ "ACL SETUSER app resetkeys", "NOPERM", "ACL SETUSER app ~*" },
				{ "CONFIG SET min-replicas-to-write 1", "NOREPLICAS", "CONFIG SET min-replicas-to-write 0" },
				{ "ACL SETUSER app off resetkeys", "WRONGPASS", "ACL SETUSER app on ~*" } };
		for (String[] each : cases) {
			run.accept(each[0]);
			refused(store, each[1], !each[1].equals("NOREPLICAS"));
			run.accept(each[2]);
		}
		use(store);
	}

	@Test
	void busyLoadingAndUnsavedRedisIsQuoted() throws Exception {
		RedisServerFixture server = redis("--lua-time-limit", "100", "--rdbcompression", "no");
		CoordinationStore store = store(new LettuceConnectionFactory(HOST, server.port()));
		use(store);
		CompletableFuture.runAsync(() -> server.execute("EVAL", "while true do end", "0"));
		refused(store, "BUSY", false);
		server.execute("SCRIPT", "KILL");
		use(store);
		server.execute("EVAL", "for i = 1, 5000 do redis.call('SET', i, string.rep('x', 1100)) end", "0");
		server.execute("SAVE");
		server.restart("--key-load-delay", "5000", "--loading-process-events-interval-bytes", "1024");
		refused(store, "LOADING", false);
		server.restart("--save", "3600 1");
		use(store);
		// a snapshot cannot replace a directory
		Files.delete(server.directory().resolve("dump.rdb"));
		Files.createDirectory(server.directory().resolve("dump.rdb"));
		server.execute("BGSAVE");
		refused(store, "MISCONF", true);
	}

	@Test
	void credentialsProviderIsAskedForEachConnection() {
		RedisServerFixture server = redis();
		AtomicReference<String> password = new AtomicReference<>();
		RedisCredentialsProviderFactory credentials = new RedisCredentialsProviderFactory() {

			@Override
			public RedisCredentialsProvider createCredentialsProvider(RedisConfiguration configuration) {
				return RedisCredentialsProvider.from(() -> RedisCredentials.just("app", password.get()));
			}

		};
		password.set("first");
		CoordinationStore store = store(
				new LettuceConnectionFactory(new RedisStandaloneConfiguration(HOST, server.port()),
						LettuceClientConfiguration.builder().redisCredentialsProviderFactory(credentials).build()));
		for (String next : List.of("first", "second")) {
			server.execute("ACL", "SETUSER", "app", "on", "resetpass", ">" + next, "~*", "+@all");
			password.set(next);
			server.execute("CLIENT", "KILL", "USER", "app");
			use(store);
			assertThat(server.execute("CLIENT", "LIST")).contains("user=app");
		}
	}

	private static void refused(CoordinationStore store, String words, boolean forGood) {
		eventually().untilAsserted(() -> assertThatThrownBy(() -> join(store.openSession(TTL))).cause()
			.hasMessageContaining(words)
			.matches((failure) -> (failure instanceof StoreAccessException) == forGood));
	}

	private void use(CoordinationStore store) {
		eventually().untilAsserted(() -> {
			Session session = join(store.openSession(TTL));
			join(store.commit(Transaction.builder().put("/k", session.id(), session.id()).build()));
			assertThat(join(store.get("/k")).value()).isEqualTo(session.id());
			assertThat(join(store.list("/k")).entries()).hasSize(1);
			join(session.renew());
			join(store.endSession(session.id()));
		});
	}

	private Session open(CoordinationStore store) {
		return eventually().until(() -> join(store.openSession(TTL)), (session) -> true);
	}

	private CoordinationStore store(RedisConnectionFactory factory) {
		return closedLater(new RedisCoordinationStore(factory, "/sm", Duration.ofMillis(500)));
	}

	private RedisServerFixture redis(String... options) {
		return closedLater(RedisServerFixture.start(options));
	}

	private <T extends AutoCloseable> T closedLater(T resource) {
		this.opened.add(0, resource);
		return resource;
	}

	private static ConditionFactory eventually() {
		return Awaitility.await().atMost(Duration.ofSeconds(20)).pollInterval(Duration.ofMillis(20)).ignoreExceptions();
	}

	private static <T> T join(CompletionStage<T> stage) {
		return stage.toCompletableFuture().join();
	}

}
