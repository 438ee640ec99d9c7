package dev.sm.internal.cache.bootstrap;

import java.util.Map;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationPlan;
import dev.sm.cache.MigrationRefusedException;
import dev.sm.cache.MigrationStatus;
import dev.sm.cache.PoolMigrations;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.migration.Layout;
import dev.sm.internal.cache.migration.Phase;
import dev.sm.internal.cache.migration.PhaseDocument;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.offset;

/**
 * What a pool tells of migrations.
 */
class PoolMigrationsTests {

	private final Pools pools = TestPools
		.open(TestPools.memory(3, (pool) -> pool.node(NodeSettingsBuilder.of("n4", "memory:", 0))));

	private final PoolMigrations migrations = this.pools.migrations();

	@AfterEach
	void close() {
		this.pools.close();
	}

	@Test
	void poolIsStable() {
		Map<String, Integer> weights = Map.of("n1", 100, "n2", 100, "n3", 100, "n4", 0);
		assertThat(this.migrations.status("p"))
			.isEqualTo(new MigrationStatus(MigrationPhase.STABLE, null, weights, weights, 0, 0L, 0, null, null, false));
	}

	@Test
	void planReportsWhatWouldMove() {
		MigrationPlan plan = this.migrations.plan("p", Map.of("n1", 100, "n2", 100, "n3", 100, "n4", 100));
		assertThat(plan.share()).isCloseTo(0.25, offset(0.01));
		assertThat(plan.moves()).hasSize(3).allMatch((move) -> move.to().equals("n4"));
	}

	@Test
	void planEstimatesKeysAndBytes() {
		for (int i = 0; i < 4000; i++) {
			this.pools.get("p").set("key" + i, "0123456789");
		}
		MigrationPlan plan = this.migrations.plan("p", Map.of("n1", 100, "n2", 100, "n3", 100, "n4", 100));
		assertThat(plan.keys()).isBetween(900L, 1100L);
		assertThat(plan.bytes()).isBetween(15_000L, 20_000L);
		assertThat(plan.moves()).allMatch((move) -> move.keys() > 250 && move.bytes() > 4000);
	}

	@Test
	void nodeThatIsLeftOutHoldsNothingAfterwards() {
		MigrationPlan plan = this.migrations.plan("p", Map.of("n1", 100, "n2", 100));
		assertThat(plan.share()).isCloseTo(1 / 3.0, offset(0.01));
		assertThat(plan.moves()).allMatch((move) -> move.from().equals("n3"));
	}

	@Test
	void planOfNothingNewMovesNothing() {
		assertThat(this.migrations.plan("p", Map.of("n1", 100, "n2", 100, "n3", 100)).moves()).isEmpty();
	}

	@Test
	void planOfANodeThatIsNotConfiguredIsRefused() {
		assertThatExceptionOfType(MigrationRefusedException.class)
			.isThrownBy(() -> this.migrations.plan("p", Map.of("n9", 1)))
			.withMessageContainingAll("'n9'", "n1, n2, n3, n4")
			.satisfies((ex) -> assertThat(ex.isUnknownPool()).isFalse());
	}

	@Test
	void planOfABadWeightIsRefused() {
		assertThatExceptionOfType(MigrationRefusedException.class)
			.isThrownBy(() -> this.migrations.plan("p", Map.of("n1", -1)))
			.withMessageContainingAll("'n1'", "-1");
		assertThatExceptionOfType(MigrationRefusedException.class)
			.isThrownBy(() -> this.migrations.plan("p", Map.of("n1", 0)))
			.withMessageContaining("above 0");
	}

	@Test
	void unknownPoolIsFlagged() {
		assertThatExceptionOfType(MigrationRefusedException.class).isThrownBy(() -> this.migrations.status("nobody"))
			.withMessageContaining("'nobody'")
			.satisfies((ex) -> assertThat(ex.isUnknownPool()).isTrue());
	}

	@ParameterizedTest
	@CsvSource({ "PURGE, ACTIVE, CANCEL", "AWARE, ACTIVE, CANCEL", "RUN, ACTIVE, SETTLE", "RUN, PASSIVE, SETTLE",
			"CLOSED, ACTIVE, SETTLE" })
	void abortLeadsBack(MigrationPhase step, MigrationMode mode, MigrationPhase next) {
		Phase phase = phase(step, mode);
		assertThat(phase.abort("p")).extracting(Phase::step, Phase::to).containsExactly(next, phase.from());
	}

	@ParameterizedTest
	@CsvSource({ "CLOSED, PASSIVE", "NEW, ACTIVE", "NEW, PASSIVE" })
	void lateAbortIsRefused(MigrationPhase step, MigrationMode mode) {
		assertThatExceptionOfType(MigrationRefusedException.class).isThrownBy(() -> phase(step, mode).abort("p"))
			.withMessageContaining("back instead");
	}

	@ParameterizedTest
	@EnumSource(names = { "SETTLE", "RUN", "CLOSED", "NEW" })
	void secondAbortChangesNothing(MigrationPhase step) {
		Phase reversed = phase(MigrationPhase.RUN, MigrationMode.ACTIVE).reverse().at(step);
		assertThat(PhaseDocument.parse(PhaseDocument.format(reversed)).abort("p")).isNull();
	}

	@Test
	void secondAbortBeforeKeysMoveChangesNothing() {
		Phase cancelled = phase(MigrationPhase.AWARE, MigrationMode.ACTIVE).cancel();
		assertThat(PhaseDocument.parse(PhaseDocument.format(cancelled)).abort("p")).isNull();
	}

	private static Phase phase(MigrationPhase step, MigrationMode mode) {
		return new Phase(2, step, mode, new Layout(Map.of("n1", 1), null, null, null),
				new Layout(Map.of("n2", 1), null, null, null), mode == MigrationMode.ACTIVE, false, false, false, 0);
	}

	@Test
	void nothingEndsOrIsAbortedWhileThePoolIsStable() {
		assertThatExceptionOfType(MigrationRefusedException.class).isThrownBy(() -> this.migrations.end("p"));
		assertThatExceptionOfType(MigrationRefusedException.class).isThrownBy(() -> this.migrations.abort("p"));
		assertThat(this.migrations.status("p").step()).isEqualTo(MigrationPhase.STABLE);
	}

}
