package dev.sm.testkit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import javax.sql.DataSource;

import dev.sm.cache.ShardedTemplate;
import dev.sm.call.ShardKey;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.OnShardPrepare;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.handler.ShardLoad;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.transaction.FencedTransactions;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.context.jdbc.Sql;
import org.springframework.test.context.junit.jupiter.SpringExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Several services, events, the cache, and failures that must not go unnoticed. */
@Tag("full")
class SimulatedBeansTests {

	private static SimulatedCluster start(ApplicationContext parent, Class<?>... beans) {
		SimulatedCluster cluster = SimulatedCluster.builder().beans(parent, beans).build();
		cluster.start("p1");
		return cluster;
	}

	@Test
	void servicesRunSideBySideAndAreDrainedTogether() {
		try (AnnotationConfigApplicationContext database = new AnnotationConfigApplicationContext(Database.class);
				SimulatedCluster cluster = start(database, Imports.class, Notes.class, Outbox.class)) {
			cluster.settle();
			String large = "x".repeat(100_000);
			cluster.ownerOfKey("a").bean(Notes.class).append("a", large);
			SimulatedParticipant next = cluster.start("p2");
			cluster.drain("p1");
			cluster.advance(Duration.ofSeconds(90));
			assertThat(next.held()).containsExactly("1", "b");
			assertThat(next.bean(Devices.class).polled).containsExactly("1", "b");
			assertThat(next.bean(ShardRouter.class).forService("devices").isOwner("b")).isTrue();
			assertThat(next.bean(Notes.class).append("a", "")).isEqualTo(large);
			assertThat(next.bean(Outbox.class).runs).isOne();
		}
	}

	@Test
	void participantThatIsCutOffOrKilledCannotWrite() {
		try (SimulatedCluster cluster = start(null, Notes.class)) {
			cluster.settle();
			SimulatedParticipant first = cluster.participant("p1");
			assertThat(first.bean(ShardRouter.class).fixedShards()).hasValue(8);
			first.cutOff(true);
			assertThatException().isThrownBy(() -> first.bean(ShardManager.class).drain("p1"))
				.withMessageContaining("no connection");
			first.kill();
			assertThatException().isThrownBy(() -> first.bean(Notes.class).append("a", "late"));
		}
	}

	@Test
	void settlesOnlyAfterAStopWithoutTheStore() {
		try (SimulatedCluster cluster = start(null, Notes.class)) {
			cluster.settle();
			cluster.participant("p1").cutOff(true);
			cluster.participant("p1").stop();
			cluster.settle();
			assertThat(cluster.participant("p1").running()).isFalse();
		}
	}

	@Test
	void eventStaysInItsParticipant() {
		try (var parent = new AnnotationConfigApplicationContext(Listener.class)) {
			parent.getBean(Listener.class).heard.clear();
			try (SimulatedCluster cluster = start(parent, Outbox.class, Listener.class)) {
				cluster.settle();
				assertThat(cluster.participant("p1").bean(Listener.class).heard).containsOnlyOnce("sent");
			}
			assertThat(parent.getBean(Listener.class).heard).isEmpty();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "ids", "stream", "prepare", "add", "load", "drop", "future", "interrupt" })
	void failureFailsTheTest(String place) {
		try (SimulatedCluster cluster = SimulatedCluster.builder()
			.beans(null, Faulty.class)
			.properties("place=" + place)
			.build()) {
			assertThatExceptionOfType(AssertionError.class).isThrownBy(() -> {
				cluster.start("p1");
				cluster.advance(Duration.ofMinutes(2));
				cluster.start("p2");
				cluster.settle();
			}).withMessageContaining("allowFailures").havingCause().withMessageContaining(place);
		}
	}

	@Test
	void fenceThatStopsAFormerOwnerIsNoFailure() {
		try (SimulatedCluster cluster = start(null, Database.class, Devices.class)) {
			cluster.settle();
			cluster.storeAway(true);
			cluster.advance(Duration.ofSeconds(30));
			assertThat(cluster.history()).filteredOn((line) -> line.contains("DROP")).hasSize(2);
			assertThat(cluster.failures()).isEmpty();
		}
	}

	@Test
	void timeWithoutAnyParticipantFailsTheTest() {
		SimulatedCluster cluster = SimulatedCluster.builder().beans(null, Outbox.class).build();
		cluster.settle();
		assertThatExceptionOfType(AssertionError.class).isThrownBy(cluster::close)
			.withMessageContaining("'participants'");
	}

	@Test
	void participantsShareACacheInVirtualTime() {
		try (SimulatedCluster cluster = start(null, Outbox.class)) {
			Duration ttl = Duration.ofMinutes(1);
			cluster.participant("p1").bean(ShardedTemplate.class).getOrLoad("a", String.class, ttl, () -> "old");
			ShardedTemplate other = cluster.start("p2").bean(ShardedTemplate.class);
			assertThat(other.getOrLoad("a", String.class, ttl, () -> "new")).isEqualTo("old");
			cluster.advance(ttl.plusSeconds(1));
			assertThat(other.getOrLoad("a", String.class, ttl, () -> "new")).isEqualTo("new");
		}
	}

	@Test
	void noTestFencesTheNextInTheCacheOfItsContext() {
		try (SimulatedCluster pool = SimulatedCluster.builder().build();
				var parent = new AnnotationConfigApplicationContext()) {
			parent.registerBean(ShardedTemplate.class, pool::memoryPool);
			parent.refresh();
			List<Long> counts = new ArrayList<>();
			for (int minutes : List.of(1, 0)) {
				try (SimulatedCluster cluster = SimulatedCluster.builder().beans(parent, Outbox.class).build()) {
					cluster.add(ShardSpec.of("early"));
					cluster.advance(Duration.ofMinutes(minutes));
					SimulatedParticipant owner = cluster.start("p1");
					cluster.settle();
					counts.add(owner.bean(ShardedTemplate.class).fencedBy(owner.shard("early")).increment("n", 1));
				}
			}
			assertThat(counts).containsExactly(1L, 2L);
		}
	}

	@Nested
	@SmTest(value = Tenants.class, participants = 1)
	@ExtendWith(SpringExtension.class)
	@Import(Database.class)
	class WithSql {

		@Test
		@Sql(statements = "create table tenant as select 7 id")
		void scriptRunsBeforeTheParticipantsStart(SimulatedCluster cluster) {
			assertThat(cluster.participant("p1").held()).containsExactly("7");
		}

	}

	@Nested
	@SmTest(value = Outbox.class, participants = 1)
	class Inheriting extends Base {

	}

	abstract static class Base {

		@Nested
		class Inner {

			@ParameterizedTest
			@ValueSource(ints = { 1, 2 })
			void eachInvocationHasACluster(int minutes, SimulatedCluster cluster) {
				cluster.advance(Duration.ofMinutes(minutes));
				assertThat(cluster.participant("p1").bean(Outbox.class).runs).isEqualTo(1 + minutes);
			}

		}

	}

	static class Database {

		@Bean
		DataSource dataSource() {
			return new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2).generateUniqueName(true).build();
		}

		@Bean
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

	@ShardHandler("tenants")
	record Tenants(DataSource database) {

		@ShardIds
		List<Long> ids() {
			return new JdbcTemplate(this.database).queryForList("select id from tenant", Long.class);
		}

	}

	@Import(Devices.class)
	static class Imports {

	}

	@ShardHandler("devices")
	static class Devices {

		final Set<String> polled = new TreeSet<>();

		@Autowired
		FencedTransactions fence;

		@ShardIds
		List<String> ids() {
			return List.of("1", "b");
		}

		@ShardScheduled(fixedDelayString = "10s")
		void poll(Shard shard) {
			this.fence.run(shard, () -> this.polled.add(shard.id()));
		}

		@OnShardDrop
		void drop(Shard shard) {
			// wraps the refusal, as an application's code may do
			CompletableFuture.runAsync(() -> this.fence.call(shard, () -> null), Runnable::run).join();
		}

	}

	static class Notes {

		private final KeyedState<String> state;

		Notes(KeyedStates states) {
			this.state = states.writeBehind("notes", String.class);
		}

		String append(@ShardKey String key, String text) {
			return this.state.update(key, (old) -> (old != null) ? old + text : text);
		}

	}

	static class Outbox {

		@Autowired
		ApplicationEventPublisher events;

		int runs;

		@ShardScheduled(fixedDelayString = "1m")
		void send() {
			this.runs++;
			this.events.publishEvent("sent");
		}

	}

	static class Listener {

		final List<Object> heard = new ArrayList<>();

		@EventListener
		void on(Object event) {
			this.heard.add(event);
		}

	}

	@ShardHandler
	static class Faulty {

		@Value("${place}")
		String place;

		private String at(String here) {
			assertThat(here).isNotEqualTo(this.place);
			return here;
		}

		@ShardIds
		Stream<ShardSpec> ids() {
			return Stream.of(at("ids"), "other").map((id) -> ShardSpec.builder(id + at("stream")).build());
		}

		@OnShardPrepare
		void prepare(Shard shard) {
			at("prepare");
		}

		@OnShardAdd
		void add(Shard shard) {
			at("add");
		}

		@ShardLoad
		double load(Shard shard) {
			return at("load").length();
		}

		@OnShardDrop
		void drop(Shard shard) {
			at("drop");
		}

		@ShardScheduled(fixedDelayString = "1m")
		CompletableFuture<String> run(Shard shard) {
			if (this.place.equals("interrupt")) {
				Thread.currentThread().interrupt();
			}
			return CompletableFuture.completedFuture("future").thenApply(this::at);
		}

	}

}
