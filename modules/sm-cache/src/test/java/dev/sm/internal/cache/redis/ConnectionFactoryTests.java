package dev.sm.internal.cache.redis;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import dev.sm.cache.ShardedRedisConnectionFactory;
import dev.sm.cache.ShardedTemplate;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.fixture.SourceTree;
import dev.sm.internal.cache.KeyText;
import dev.sm.internal.cache.NearSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.RedisServers;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.redis.CommandTable.Kind;
import dev.sm.internal.storage.Utf8;
import dev.sm.internal.storage.redis.RedisNodeFactory;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.MigrationCommand.Place;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.PhaseMismatchException;
import io.lettuce.core.RedisClient;
import io.lettuce.core.models.command.CommandDetail;
import io.lettuce.core.models.command.CommandDetail.Flag;
import io.lettuce.core.models.command.CommandDetailParser;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.RedisConnectionFailureException;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;
import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.Mockito.mock;

/** What Spring Data Redis does on a pool where it differs from one Redis. */
@Tag("full")
class ConnectionFactoryTests {

	@RegisterExtension
	static final RedisServers servers = new RedisServers(2);

	private static StringRedisTemplate redis(ShardedTemplate pool) {
		return new StringRedisTemplate(new ShardedRedisConnectionFactory(pool));
	}

	@Test
	void aTemplateBehindAProxyLeadsToItsPool() {
		ShardedTemplate pool = servers.open(List.of(servers.get(0).url()), UnaryOperator.identity());
		ShardedTemplate proxy = mock(ShardedTemplate.class, delegatesTo(pool));

		redis(proxy).opsForValue().set("colour", "blue");

		assertThat(pool.get("colour", String.class)).isEqualTo("blue");
	}

	@Test
	void aTemplateWithoutAPoolIsRefused() {
		assertThatIllegalArgumentException().isThrownBy(() -> redis(mock(ShardedTemplate.class)))
			.withMessageContaining("the template from ShardedTemplates");
	}

	@Test
	void whatCannotBeShardedThrowsAndSaysWhy() {
		// one node, so that it is not the place of the keys that decides
		StringRedisTemplate redis = redis(servers.open(List.of(servers.get(0).url()), UnaryOperator.identity()));
		Map<String, String> refusals = Map.ofEntries(
				Map.entry("SMOVE a b m", KeyText.of("a") + " and " + KeyText.of("b")),
				Map.entry("EVAL return 2 a b", "same hash tag"), Map.entry("SORT a STORE b", "same hash tag"),
				Map.entry("SORT a BY w*", "pattern"), Map.entry("BLPOP a 0", "block"),
				Map.entry("XREAD BLOCK 0 STREAMS a 0", "block"), Map.entry("PUBLISH c m", "channels"),
				Map.entry("WATCH a", "script"), Map.entry("FLUSHALL", "keys of others"),
				Map.entry("SELECT 1", "another pool"), Map.entry("COPY a a DB 1", "another pool"),
				Map.entry("CLIENT KILL x", "one server"), Map.entry("GET", "without its keys"),
				Map.entry("DEL sm:node", "reserved"), Map.entry("EVAL redis.call('FLUSHALL') 0", "declares no keys"));

		refusals.forEach((command, reason) -> assertRefused(redis, reason, (connection) -> {
			List<byte[]> words = Arrays.stream(command.split(" ")).map(CommandArguments::bytes).toList();
			connection.execute(Utf8.text(words.get(0)), words.subList(1, words.size()).toArray(byte[][]::new));
		}));
		assertRefused(redis, "channels", (connection) -> connection.subscribe((message, pattern) -> {
		}, CommandArguments.bytes("c")));
		assertRefused(redis, "MULTI with " + KeyText.of("a") + " and " + KeyText.of("b"), (connection) -> {
			connection.multi();
			connection.stringCommands().incr(CommandArguments.bytes("a"));
			assertThat(catchThrowable(() -> connection.stringCommands().incr(CommandArguments.bytes("b")))).isNotNull();
			connection.exec();
		});
		assertThat(RedisServers.values(servers.get(0))).isZero();
	}

	private static void assertRefused(StringRedisTemplate redis, String reason, Consumer<RedisConnection> command) {
		try (RedisConnection connection = redis.getRequiredConnectionFactory().getConnection()) {
			assertThatExceptionOfType(InvalidDataAccessApiUsageException.class)
				.isThrownBy(() -> command.accept(connection))
				.withMessageContaining(reason);
		}
	}

	@Test
	void anErrorOfAScriptIsNotTakenForAStateOfTheServer() {
		StringRedisTemplate redis = redis(servers.open(UnaryOperator.identity()));
		RedisScript<Long> script = RedisScript.of("redis.call('INCR', KEYS[1]) return redis.error_reply(ARGV[1])",
				Long.class);

		for (String error : List.of("BUSY try later", "LOADING the cart", "READONLY account", "TRYAGAIN soon",
				"ERR seat-BUSY")) {
			assertThat(catchThrowable(() -> redis.execute(script, List.of(error), error))).rootCause()
				.hasMessage(error);
			assertThat(redis.opsForValue().get(error)).as("runs that end with " + error).isEqualTo("1");
		}
	}

	@Test
	void onlyShardedPoolsOfRedisAreAccepted() {
		ShardedTemplate memory = servers.open(List.of(servers.get(0).url(), "memory:"), UnaryOperator.identity());
		ShardedTemplate replicated = servers
			.keep(RedisServers.builder()
				.pools(List.of(TestPools.memory(2, (pool) -> pool.type(PoolSettings.Type.REPLICATED))))
				.build())
			.get("p");

		assertThatIllegalArgumentException().isThrownBy(() -> redis(memory)).withMessageContaining("'n2'");
		assertThatIllegalArgumentException().isThrownBy(() -> redis(replicated)).withMessageContaining("replicated");
	}

	@Test
	void theTemplateOfThePoolSeesTheSameKeysAlsoInItsNearCache() {
		ShardedTemplate pool = servers
			.open((settings) -> settings.keyPrefix("a*:").near(new NearSettings(100, Duration.ofMinutes(1))));
		StringRedisTemplate redis = redis(pool);
		servers.stream().forEach((server) -> server.execute("MSET", "ab:other", "1", "sm:fence:x", "1"));
		servers
			.keep(RedisServers.builder()
				.pools(List.of(TestPools.settings(servers.urls(), (settings) -> settings.keyPrefix("a*:nested:"))))
				.build())
			.get("p")
			.set("k", "v");
		List<String> keys = IntStream.range(0, 1_200).mapToObj((i) -> "k" + i).toList();

		redis.executePipelined((RedisCallback<?>) (connection) -> {
			keys.forEach((key) -> connection.stringCommands().incr(CommandArguments.bytes(key)));
			return null;
		});

		for (int i = 1; i < 20; i++) {
			assertThat(pool.get("k0", String.class)).isEqualTo(String.valueOf(i));
			redis.opsForValue().increment("k0");
		}
		assertThat(redis.keys("*")).containsExactlyInAnyOrderElementsOf(keys);
		assertThat(redis.delete(keys)).isEqualTo(keys.size());
	}

	@Test
	void aNodeThatHangsTimesOutOpensItsBreakerAndSparesTheOthers() {
		List<String> outcomes = new CopyOnWriteArrayList<>();
		ShardedTemplate pool = servers
			.keep(RedisServers.builder()
				.pools(List
					.of(TestPools.settings(servers.urls(), (settings) -> settings.timeout(Duration.ofMillis(200)))))
				.listener(
						(name, node, operation, outcome, nanos) -> outcomes.add(node + " " + operation + " " + outcome))
				.build())
			.get("p");
		StringRedisTemplate redis = redis(pool);
		String lost = TestPools.keyOn(pool, "n2");
		await().ignoreExceptions().until(() -> !redis.hasKey(lost));

		servers.get(1).pause();
		try {
			assertThatExceptionOfType(QueryTimeoutException.class).isThrownBy(() -> redis.hasKey(lost));
			await().pollInterval(Duration.ofMillis(1)).until(() -> {
				Throwable failure = catchThrowable(() -> redis.hasKey(lost));
				return failure instanceof RedisConnectionFailureException
						&& failure.getMessage().contains("circuit breaker");
			});
			await().ignoreExceptions().until(() -> !redis.hasKey(TestPools.keyOn(pool, "n1")));
		}
		finally {
			servers.get(1).resume();
		}

		assertThat(outcomes).contains("n2 execute UNAVAILABLE", "n2 execute REFUSED", "n1 execute SUCCESS");
	}

	@Test
	void aNodeInAnotherPhaseExecutesNothing() {
		byte[] key = CommandArguments.bytes("k");
		NodeCommand.Resp count = new NodeCommand.Resp(List.of(List.of(CommandArguments.bytes("INCR"), key)), false,
				List.of(key), true);
		List<String> executed = new ArrayList<>();
		try (NodeStorage node = new RedisNodeFactory()
			.create(new NodeConfig("n", servers.get(0).url(), null, null, Duration.ofSeconds(20), null))) {
			for (String record : List.of("7 PREP", "7 RUN", "7 CLOSED", "7 SETTLE", "8 PREP")) {
				servers.get(0).execute("HSET", "sm:node", "p", record + " x");
				for (Place place : Place.values()) {
					Throwable failure = catchThrowable(() -> node
						.execute(new MigrationCommand.Step(new Guard("p", 7), place,
								List.of(new MigrationCommand.Operation(count, null))))
						.toCompletableFuture()
						.join());
					if (failure == null) {
						executed.add(record + " " + place);
					}
					else {
						assertThat(failure).hasCauseInstanceOf(PhaseMismatchException.class);
					}
				}
			}
		}

		assertThat(executed).containsExactly("7 PREP SOURCE", "7 PREP TARGET", "7 RUN TARGET", "7 CLOSED TARGET");
		assertThat(servers.get(0).execute("INCRBY", "k", "0")).isEqualTo(":4");
	}

	@Test
	void theTableAgreesWithTheServer() {
		RedisServerFixture.assumeVersion(7);
		List<CommandDetail> known;
		try (RedisClient client = RedisClient.create(servers.get(0).url())) {
			known = CommandDetailParser.parse(client.connect().sync().command());
		}
		Set<String> compared = RandomCommands.FORMS.stream()
			.map((form) -> form.replaceFirst("^[~?] ", "").split(" ")[0])
			.collect(Collectors.toSet());
		Set<String> missing = new TreeSet<>();

		for (CommandDetail command : known) {
			String name = command.getName().toUpperCase(Locale.ROOT);
			CommandTable.Entry entry = commandTable().get(name);
			boolean hasKeys = command.getFirstKeyPosition() > 0 || command.getFlags().contains(Flag.MOVABLEKEYS);
			boolean supported = entry != null && entry.kind().compareTo(Kind.ANY_KEYS) <= 0;
			if (hasKeys && (entry == null || (supported && !compared.contains(name)))) {
				missing.add(name);
			}
			if (command.getFlags().contains(Flag.WRITE)) {
				assertThat(CommandTable.writes(List.of(CommandArguments.bytes(name)))).as(name).isTrue();
			}
		}

		// internal, or compared through their cursors
		missing.removeAll(Set.of("PFDEBUG", "RESTORE-ASKING", "SUNSUBSCRIBE", "HSCAN", "SSCAN", "ZSCAN"));
		// the forms are those of Redis 7.0
		missing.removeIf((name) -> name.matches("HP?(EXPIRE|TTL|PERSIST).*|H(GET|SET)(EX|DEL)|DELEX|DIGEST|X.*DEL.*"));
		assertThat(missing).isEmpty();
	}

	@Test
	void theDocumentationListsEachCommandInItsRow() throws IOException {
		List<Set<String>> rows = Files.readAllLines(SourceTree.ROOT.resolve("docs/cache.md"))
			.stream()
			.filter((line) -> line.matches("\\| .* \\| `[A-Z_` ]+` \\|"))
			.map((line) -> Set.of(line.replaceAll(".*\\| `|` \\|$", "").split("` `")))
			.toList();

		assertThat(rows).isEqualTo(Arrays.stream(Kind.values()).map(ConnectionFactoryTests::commands).toList());
	}

	private static Set<String> commands(Kind kind) {
		return commandTable().keySet()
			.stream()
			.filter((name) -> commandTable().get(name).kind() == kind)
			.collect(Collectors.toSet());
	}

	@SuppressWarnings("unchecked")
	private static Map<String, CommandTable.Entry> commandTable() {
		return (Map<String, CommandTable.Entry>) ReflectionTestUtils.getField(CommandTable.class, "COMMANDS");
	}

}
