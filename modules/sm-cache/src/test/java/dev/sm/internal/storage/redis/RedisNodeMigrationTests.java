package dev.sm.internal.storage.redis;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.fixture.RedisServerFixture;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.ConnectionGuard;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyMove;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.CloseConnections;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.MigrationCommand.Place;
import dev.sm.storage.MigrationCommand.Step;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.NodeRecord.Stage;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.NodeUnavailableException;
import dev.sm.storage.PhaseMismatchException;
import dev.sm.testkit.NodeMigrationContractTests;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static dev.sm.internal.storage.TestCommands.putOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

class RedisNodeMigrationTests extends NodeMigrationContractTests {

	private static RedisServerFixture server;

	@BeforeAll
	static void startServer() {
		server = RedisServerFixture.start("--enable-debug-command", "yes");
	}

	@AfterAll
	static void stopServer() {
		if (server != null) {
			server.close();
		}
	}

	@Override
	protected NodeStorage createNode() {
		server.execute("FLUSHALL");
		return new RedisNodeFactory()
			.create(new NodeConfig("n1", server.url(), null, null, Duration.ofSeconds(10), null));
	}

	@ParameterizedTest
	@ValueSource(strings = { "RPUSH k a b c", "HSET k f v g w", "SADD k a b", "ZADD k 1 a 2 b", "XADD k * f v",
			"SETRANGE k 10 v", "PFADD k a b" })
	void valueOfEveryTypeMovesWithItsTime(String command) {
		Guard guard = new Guard("p", 7);
		record(7, Stage.RUN);
		server.execute(command.split(" "));
		server.execute("PEXPIRE", "k", "600000");
		String before = server.execute("DEBUG", "DIGEST-VALUE", "k");
		assertThat(before).startsWith("*");
		KeyCopy copy = peek("k").copy();
		assertThat(copy.remaining()).isBetween(590_000L, 600_000L);
		run(new MigrationCommand.Stage(guard, List.of(new MigrationCommand.Staging("p:7:1", copy))));
		assertThat(mark("k", copy, "p:7:1")).isTrue();
		assertThat(server.execute("EXISTS", "k")).isEqualTo(":0");
		KeyMove move = new KeyMove("k".getBytes(StandardCharsets.UTF_8), "p:7:1");
		run(new MigrationCommand.Promote(guard, false, List.of(move)));
		assertThat(server.execute("DEBUG", "DIGEST-VALUE", "k")).isEqualTo(before);
		assertThat(Long.parseLong(server.execute("PTTL", "k").substring(1))).isBetween(590_000L, 600_000L);
	}

	@ParameterizedTest
	@CsvSource({ "SET k a, RPUSH k a", "RPUSH k a, SET k a", "RPUSH k a, SADD k a" })
	void keyWhoseTypeHasChangedIsNotMarked(String before, String after) {
		record(7, Stage.RUN);
		server.execute(before.split(" "));
		KeyCopy copy = peek("k").copy();
		server.execute("DEL", "k");
		server.execute(after.split(" "));
		assertThat(mark("k", copy, "p:7:1")).isFalse();
		assertThat(server.execute("EXISTS", "k")).isEqualTo(":1");
	}

	@Test
	void valueOfAnotherTypeThatHasChangedIsNotMarked() {
		record(7, Stage.RUN);
		server.execute("RPUSH", "k", "a");
		KeyCopy copy = peek("k").copy();
		server.execute("RPUSH", "k", "b");
		assertThat(mark("k", copy, "p:7:1")).isFalse();
		assertThat(server.execute("LLEN", "k")).isEqualTo(":2");
	}

	@ParameterizedTest
	@ValueSource(strings = { "'RPUSH', 'k', 'item' .. i", "'HSET', 'k', i, i", "'ZADD', 'k', i, i" })
	void collectionThatDoesNotFitIsNotDumped(String command) {
		record(7, Stage.RUN);
		server.execute("EVAL", "for i = 1, 10000 do redis.call(" + command + ") end return 1", "0");
		server.execute("CONFIG", "RESETSTAT");
		assertThat(run(new MigrationCommand.Peek(new Guard("p", 7), List.of(Utf8.bytes("k")), 50_000))).isEmpty();
		assertThat(server.execute("INFO", "commandstats")).contains("cmdstat_type").doesNotContain("cmdstat_dump");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"',
			value = { "'APPEND', 'k'|1", "'RPUSH', 'k'|1", "'HSET', 'k', i|0" })
	void largeHashCountsMoreThanAStringOrAListOfItsSize(String command, int fitting) {
		record(7, Stage.RUN);
		server.execute("EVAL", "for i = 1, 2000 do redis.call(" + command + ", string.rep('x', 1000)) end return 1",
				"0");
		assertThat(run(new MigrationCommand.Peek(new Guard("p", 7), List.of(Utf8.bytes("k")), 5_000_000)))
			.hasSize(fitting);
	}

	@Test
	void rawCommandForASettledKeyRunsRightAfterAnAbort() {
		record(7, Stage.SETTLE);
		run(rawIncrement(new Guard("p", 7, true), Place.TARGET));
		assertThatExceptionOfType(PhaseMismatchException.class)
			.isThrownBy(() -> run(rawIncrement(new Guard("p", 7, true), Place.SOURCE)));
		assertThat(server.execute("GET", "k")).isEqualTo("1");
	}

	@Test
	void serverWithoutMemoryTakesTheRecordOfAMigration() {
		server.execute("CONFIG", "SET", "maxmemory", "1");
		try {
			assertThat(record(7, Stage.PREP).migrationId()).isEqualTo(7);
		}
		finally {
			server.execute("CONFIG", "SET", "maxmemory", "0");
		}
	}

	@ParameterizedTest
	@CsvSource({ "7, RUN, SOURCE", "7, SETTLE, TARGET", "8, PREP, SOURCE", "8, RUN, TARGET" })
	void rawCommandHasNoEffectOnANodeInAnotherPhase(long migrationId, Stage stage, Place place) {
		record(migrationId, stage);
		Step step = rawIncrement(new Guard("p", 7), place);
		assertThatExceptionOfType(PhaseMismatchException.class).isThrownBy(() -> run(step));
		assertThat(server.execute("EXISTS", "k")).isEqualTo(":0");
	}

	@Test
	void instanceWhoseConnectionWasClosedCannotWriteWhileItIsBehind() {
		try (NodeStorage paused = connectBeforeAnyMigration("sm:p:paused");
				NodeStorage confirmed = connectBeforeAnyMigration("sm:p:confirmed")) {
			record(7, Stage.PREP);
			assertThat(run(new CloseConnections("sm:p:", Set.of("sm:p:confirmed")))).isOne();
			Futures.join(confirmed.execute(putOf(Utf8.bytes("k"), Utf8.bytes("current"))));
			await().untilAsserted(() -> assertThatExceptionOfType(NodeUnavailableException.class)
				.isThrownBy(() -> Futures.join(paused.execute(putOf(Utf8.bytes("k"), Utf8.bytes("late")))))
				.withMessageContaining("is behind"));
			assertThat(server.execute("GET", "k")).isEqualTo("current");
		}
	}

	private static Step rawIncrement(Guard guard, Place place) {
		byte[] key = Utf8.bytes("k");
		var increment = new NodeCommand.Resp(List.of(List.of(Utf8.bytes("INCR"), key)), false, List.of(key), true);
		return new Step(guard, place, List.of(new MigrationCommand.Operation(increment, null)));
	}

	private static NodeStorage connectBeforeAnyMigration(String name) {
		NodeStorage node = new RedisNodeFactory().create(new NodeConfig("n1", server.url(), null, null,
				Duration.ofSeconds(10), null, new UnawareGuard("p", name)));
		Futures.join(node.execute(new NodeCommand.Ping()));
		return node;
	}

	/** Admits connections only as long as the node has no record. */
	private record UnawareGuard(String pool, String connectionName) implements ConnectionGuard {

		@Override
		public CompletionStage<Void> admit(Optional<NodeRecord> record) {
			return record.isEmpty() ? CompletableFuture.completedFuture(null)
					: CompletableFuture.failedFuture(new IllegalStateException("this instance is behind"));
		}

	}

}
