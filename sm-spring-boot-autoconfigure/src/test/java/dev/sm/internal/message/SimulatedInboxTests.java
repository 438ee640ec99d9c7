package dev.sm.internal.message;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.call.ShardKey;
import dev.sm.fixture.InterceptedDataSource;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SimulatedParticipant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.Assert;
import org.springframework.util.function.ThrowingConsumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.tuple;

/** Inboxes by virtual time, through stops and crashes. */
@Tag("full")
class SimulatedInboxTests {

	private final AnnotationConfigApplicationContext shared = new AnnotationConfigApplicationContext(Database.class,
			Journal.class);

	private final Journal journal = this.shared.getBean(Journal.class);

	@AfterEach
	void close() {
		this.shared.close();
	}

	private SimulatedCluster start(long seed, int shards, String... participants) {
		SimulatedCluster cluster = SimulatedCluster.builder()
			.seed(seed)
			.service("reminders", shards)
			.beans(this.shared, Reminders.class)
			.build();
		Stream.of(participants).forEach(cluster::start);
		cluster.settle();
		return cluster;
	}

	private static Inbox<String> inbox(SimulatedParticipant participant) {
		return participant.bean(Reminders.class).inbox();
	}

	@ParameterizedTest
	@ValueSource(longs = { 100, 59_000, 7_200_000 })
	void timerFiresWhenItIsDueAndNotBefore(long millis) {
		try (SimulatedCluster cluster = start(1, 4, "p1", "p2")) {
			Instant due = cluster.clock().instant().truncatedTo(ChronoUnit.MILLIS).plusMillis(millis);
			cluster.participant("p1").bean(Reminders.class).remind("ada", "replaced", due.minusMillis(50));
			cluster.participant("p2").bean(Reminders.class).remind("ada", "tea", due);
			cluster.advance(Duration.ofMillis(millis - 1));
			assertThat(this.journal.handled).isEmpty();
			cluster.advance(Duration.ofMillis(1));
			assertThat(this.journal.handled).extracting(Delivery::message, Delivery::due)
				.containsExactly(tuple("tea", due));
		}
	}

	// https://github.com/dotnet/orleans/issues/4989
	// https://github.com/Effect-TS/effect/pull/7018
	@Test
	void timerThatCameDueWhileNobodyRanFiresOnceAllBeansAreReady() {
		try (SimulatedCluster cluster = start(1, 4, "p1")) {
			inbox(cluster.participant("p1")).schedule("ada", "tea", cluster.clock().instant().plusSeconds(60));
			cluster.participant("p1").stop();
			cluster.advance(Duration.ofHours(1));
			cluster.start("p2");
			cluster.settle();
			assertThat(this.journal.handled).extracting(Delivery::attempt).containsExactly(1);
		}
	}

	@Test
	void failureFailsTheTestAndIsRepeatedWithGrowingPauses() {
		try (SimulatedCluster cluster = start(1, 4, "p1")) {
			this.journal.fails = (delivery) -> delivery.attempt() <= 10;
			inbox(cluster.participant("p1")).send("ada", "tea");
			assertThatExceptionOfType(AssertionError.class).isThrownBy(() -> cluster.advance(Duration.ofMillis(1)))
				.withMessageContaining("The listener of inbox 'reminders' failed");
			cluster.allowFailures();
			// 1 + 2 + ... + 256 seconds, and then five minutes
			cluster.advance(Duration.ofSeconds(511 + 300 - 1));
			assertThat(cluster.failures()).hasSize(10);
			assertThat(this.journal.handled).isEmpty();
			cluster.advance(Duration.ofSeconds(2));
			assertThat(this.journal.handled).extracting(Delivery::attempt).containsExactly(11);
		}
	}

	private static void killCurrentOwner(SimulatedCluster cluster) {
		String shard = CurrentShard.get().id();
		Stream.of("p1", "p2", "p3", "p4", "p5")
			.map(cluster::participant)
			.filter((each) -> each.held().contains(shard))
			.forEach(SimulatedParticipant::kill);
	}

	/**
	 * In the second case, a message that fails for a while keeps the fatal one back until
	 * the next owner has gone back to batches. That costs one more crash.
	 */
	@ParameterizedTest
	@CsvSource({ "false, 2", "true, 3" })
	void messageInABatchThatEndsItsInstanceIsFoundAndHoldsUpOnlyItsKey(boolean late, int expectedCrashes) {
		try (SimulatedCluster cluster = start(1, 1, "p1", "p2", "p3", "p4", "p5")) {
			cluster.allowFailures();
			List<Instant> crashes = new ArrayList<>();
			this.journal.fails = (delivery) -> {
				if (delivery.message().equals("fatal")) {
					crashes.add(cluster.clock().instant());
					killCurrentOwner(cluster);
					return true;
				}
				return late && delivery.message().equals("first") && delivery.attempt() < 6;
			};
			Inbox<String> batched = cluster.participant("p1").bean(Reminders.class).batched();
			batched.send("ada", "first");
			// the task in which "first" succeeds delivers up to 100 one by one
			IntStream.range(0, late ? 120 : 3).forEach((n) -> batched.send("ada", "harmless"));
			List.of("fatal", "behind it").forEach((text) -> batched.send("ada", text));
			batched.send("bob", "tea");
			if (late) {
				crashes.add(cluster.clock().instant());
				cluster.ownerOfKey("ada").kill();
			}
			cluster.advance(Duration.ofSeconds(late ? 90 : 55));
			assertThat(crashes).hasSize(expectedCrashes);
			assertThat(this.journal.handled).extracting(Delivery::message)
				.hasSize(late ? 122 : 5)
				.containsOnly("first", "harmless", "tea");
		}
	}

	@Test
	void oneInstanceCountsTheBacklogs() {
		try (SimulatedCluster cluster = start(1, 6, "p1", "p2", "p3")) {
			cluster.advance(Duration.ofSeconds(1));
			assertThat(Stream.of("p1", "p2", "p3")
				.map((id) -> cluster.participant(id).bean(MessageRuntime.class).countsBacklogs()))
				.containsOnlyOnce(true);
		}
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void onlyAMessageThatHasMetACrashIsRecordedBeforeItsListener(boolean crash) {
		try (SimulatedCluster cluster = start(1, 4, "p1")) {
			JdbcClient jdbc = JdbcClient.create(this.shared.getBean(DataSource.class));
			List<Integer> recorded = new ArrayList<>();
			this.journal.fails = (delivery) -> !recorded
				.add(jdbc.sql("select attempts from sm_test_message").query(Integer.class).single());
			SimulatedParticipant first = cluster.participant("p1");
			inbox(first).schedule("ada", "tea", cluster.clock().instant().plusSeconds(30));
			(crash ? (Runnable) first::kill : (Runnable) first::stop).run();
			cluster.advance(Duration.ofMinutes(1));
			cluster.start("p2");
			cluster.settle();
			assertThat(recorded).containsExactly(crash ? 1 : 0);
			assertThat(this.journal.handled).extracting(Delivery::attempt).containsExactly(1);
		}
	}

	// https://github.com/hazelcast/hazelcast/issues/2610
	@ParameterizedTest
	@CsvSource({ "1, false", "4, true" })
	void eachKeyKeepsItsOrderThroughFailuresAndChangesOfOwner(long seed, boolean batched) {
		Random random = new Random(seed);
		this.journal.fails = (delivery) -> random.nextInt(10) == 0;
		Map<String, List<String>> sent = new HashMap<>();
		try (SimulatedCluster cluster = start(seed, 6, "p0", "p1")) {
			cluster.allowFailures();
			for (int round = 0; round < 8; round++) {
				for (int i = 0; i < 60; i++) {
					String key = "key" + random.nextInt(5);
					sent.computeIfAbsent(key, (same) -> new ArrayList<>()).add(round + "." + i);
					Reminders sender = cluster.participant("p" + (round + i % 2)).bean(Reminders.class);
					(batched ? sender.batched() : sender.inbox()).send(key, round + "." + i);
					if (!batched || i % 10 == 0) {
						cluster.advance(Duration.ofMillis(random.nextInt(30)));
					}
				}
				List.<Consumer<SimulatedParticipant>>of(SimulatedParticipant::kill, SimulatedParticipant::stop,
						SimulatedParticipant::pause)
					.get(random.nextInt(3))
					.accept(cluster.participant("p" + round));
				cluster.start("p" + (round + 2));
				cluster.advance(Duration.ofSeconds(random.nextInt(20)));
			}
			cluster.advance(Duration.ofMinutes(3));
		}
		assertThat(this.journal.handled.stream()
			.collect(Collectors.groupingBy(Delivery::key, Collectors.mapping(Delivery::message, Collectors.toList()))))
			.isEqualTo(sent);
	}

	static class Journal {

		final List<Delivery<String>> handled = new ArrayList<>();

		Predicate<Delivery<String>> fails = (delivery) -> false;

	}

	static class Reminders {

		private final Inbox<String> inbox;

		private final Inbox<String> batched;

		@Autowired
		private Journal journal;

		Reminders(Inboxes inboxes) {
			ThrowingConsumer<Delivery<String>> listener = (delivery) -> {
				Assert.state(!this.journal.fails.test(delivery), "fails");
				this.journal.handled.add(delivery);
			};
			this.inbox = inboxes.transactional("reminders", String.class, listener);
			this.batched = inboxes.batched("batches", String.class, (batch) -> {
				Assert.state(batch.stream().noneMatch(this.journal.fails), "fails");
				this.journal.handled.addAll(batch);
			});
		}

		Inbox<String> batched() {
			return this.batched;
		}

		Inbox<String> inbox() {
			return this.inbox;
		}

		@Transactional
		void remind(@ShardKey String user, String text, Instant due) {
			this.inbox.schedule(user, text, due);
		}

	}

	static class Database {

		@Bean
		@Primary
		InterceptedDataSource dataSource(HikariDataSource pool) {
			return new InterceptedDataSource(pool);
		}

		@Bean
		HikariDataSource pool() {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
			return pool;
		}

		@Bean
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

}
