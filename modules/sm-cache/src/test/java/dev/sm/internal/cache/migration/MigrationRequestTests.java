package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationRefusedException;
import dev.sm.cache.MigrationStatus;
import dev.sm.cache.PoolMigrations;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Session;
import dev.sm.coordination.Transaction;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.ScriptedNodes;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.storage.MigrationCommand.CloseConnections;
import dev.sm.storage.MigrationCommand.RaiseRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static dev.sm.internal.cache.migration.TestPhases.BEFORE;
import static dev.sm.internal.cache.migration.TestPhases.active;
import static dev.sm.internal.cache.migration.TestPhases.passive;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Requests and starts that would lose keys. The pool's controller is another instance
 * that does nothing, so a phase stays as a test has stored it.
 */
class MigrationRequestTests {

	private static final PoolNames NAMES = ManualMigration.NAMES;

	private static final Phase RUNNING = active(MigrationPhase.RUN);

	private final String sharedUrl = "memory:" + UUID.randomUUID();

	private final CoordinationStore store = LocalCoordinationStore.shared(UUID.randomUUID().toString());

	private final ScriptedNodes nodes = new ScriptedNodes();

	private final List<Pools> opened = new ArrayList<>();

	@BeforeEach
	void electIdleController() {
		Session session = Futures.join(this.store.openSession(Duration.ofMinutes(5)));
		Futures.join(this.store.commit(Transaction.builder().put(NAMES.controller(), "idle", session.id()).build()));
	}

	@AfterEach
	void close() {
		this.opened.forEach(Pools::close);
		this.store.close();
	}

	@Test
	void migrationDoesNotEndBeforeKeysMayMove() {
		store(passive(MigrationPhase.AWARE));
		assertEndIsRefused("has only started");
	}

	@Test
	void migrationDoesNotEndWhileKeysAreLeft() {
		store(RUNNING);
		put(NAMES.progress(), new CopyProgress(RUNNING.migrationId(), 5, 3L, false, null).format());
		assertEndIsRefused("still has keys to move (3)");
	}

	@Test
	void migrationDoesNotEndOnTheProgressOfAnEarlierOne() {
		store(RUNNING);
		put(NAMES.progress(), new CopyProgress(RUNNING.migrationId() - 1, 5, 0L, true, null).format());
		assertEndIsRefused("still has keys to move");
	}

	@Test
	void abortedMigrationStaysOnItsWayBack() {
		Phase back = RUNNING.reverse().at(MigrationPhase.RUN);
		store(back);
		Pools pools = open(settings());
		MigrationStatus status = pools.migrations().abort("p");
		assertThat(status.aborting()).isTrue();
		assertThat(status.to()).containsEntry("n1", 1).containsEntry("n2", 0);
		assertThat(Futures.join(this.store.get(NAMES.phase())).value()).isEqualTo(PhaseDocument.format(back));
		assertBeginIsRefused(pools, "is aborting");
		assertEndIsRefused("is aborting");
		assertThatExceptionOfType(MigrationRefusedException.class)
			.isThrownBy(() -> pools.migrations().plan("p", Map.of("n2", 1)))
			.withMessageContaining("is aborting");
	}

	@Test
	void requestDoesNotOverwriteAMigrationThatBeganWhileItWasChecked() {
		Pools pools = open(settings());
		this.nodes.script("n2", (command) -> {
			if (command instanceof CloseConnections) {
				store(RUNNING);
			}
			return null;
		});
		assertBeginIsRefused(pools, "already running");
	}

	@Test
	void requestDoesNotBuildOnAStoreThatIsBehindTheNodes() {
		Pools pools = open(settings());
		recordOnFirstNode(pools, RUNNING);
		assertBeginIsRefused(pools, "already running");
	}

	@Test
	void migrationDoesNotBeginBetweenTwoNamesOfOneDatabase() {
		PoolSettings twice = TestPools.settings(List.of(this.sharedUrl, this.sharedUrl), UnaryOperator.identity());
		assertBeginIsRefused(open(twice), "are the same database");
	}

	@Test
	void migrationDoesNotBeginOnANodeThatAnotherPoolUsesWithTheSamePrefix() {
		open(PoolSettingsBuilder.named("other").node(NodeSettingsBuilder.of("a", this.sharedUrl, 1)).build());
		assertBeginIsRefused(open(settings()), "pool 'other' also uses node 'n1'");
	}

	@Test
	void migrationDoesNotBeginOnNodesThatMayHoldOtherData() {
		assertBeginIsRefused(open(settings((pool) -> pool.ownsAllKeys(false))), "has no 'key-prefix'");
	}

	@Test
	void instanceStartsInThePhaseOfItsNodesIfTheStoreIsBehind() {
		recordOnFirstNode(openElsewhere(), RUNNING);
		store(BEFORE);
		assertThat(open(settings()).migrations().status("p").step()).isEqualTo(MigrationPhase.RUN);
	}

	@Test
	void instanceDoesNotStartWithAnotherContinuumThanItsNodesWereFilledWith() {
		openElsewhere();
		assertThatExceptionOfType(InvalidPoolException.class)
			.isThrownBy(() -> open(settings((pool) -> pool.algorithm("jump"))))
			.withMessageContaining("places keys differently");
	}

	@Test
	void instanceDoesNotStartWithoutANodeOfTheRunningMigration() {
		store(RUNNING);
		assertThatExceptionOfType(InvalidPoolException.class).isThrownBy(() -> open(TestPools.memory(1)))
			.withMessageContaining("n2");
	}

	private PoolSettings settings() {
		return settings(UnaryOperator.identity());
	}

	private PoolSettings settings(UnaryOperator<PoolSettingsBuilder> change) {
		return TestPools.settings(List.of(this.sharedUrl, ScriptedNodes.URL),
				(pool) -> change.apply(pool.algorithm("modulo")));
	}

	private Pools open(PoolSettings settings) {
		return keep(TestPools.builder(this.nodes)
			.pools(List.of(settings))
			.coordinationStore(this.store, "/sm", Duration.ofMinutes(1))
			.build());
	}

	/** Opens the pool with another store, so that only its first node knows of that. */
	private Pools openElsewhere() {
		return keep(TestPools.open(settings(), this.nodes));
	}

	private Pools keep(Pools pools) {
		this.opened.add(pools);
		return pools;
	}

	private void recordOnFirstNode(Pools pools, Phase phase) {
		PoolNode node = ((DefaultShardedTemplate) pools.get("p")).pool().topology().named("n1");
		node.send(new RaiseRecord("p", NodeRecords.of(settings(), "n1", phase)), null).join();
	}

	private void store(Phase phase) {
		put(NAMES.phase(), PhaseDocument.format(phase));
	}

	private void put(String key, String value) {
		Futures.join(this.store.commit(Transaction.builder().put(key, value).build()));
	}

	private void assertEndIsRefused(String reason) {
		PoolMigrations migrations = open(settings()).migrations();
		assertThatExceptionOfType(MigrationRefusedException.class).isThrownBy(() -> migrations.end("p"))
			.withMessageContaining(reason);
	}

	private static void assertBeginIsRefused(Pools pools, String reason) {
		assertThatExceptionOfType(MigrationRefusedException.class)
			.isThrownBy(() -> pools.migrations().begin("p", Map.of("n2", 1), MigrationMode.ACTIVE))
			.withMessageContaining(reason);
	}

}
