package dev.sm.internal.operations.console;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationStatus;
import dev.sm.cache.PoolDescription;
import dev.sm.continuum.ContinuumDiff;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.operations.console.Changes.AllShards;
import dev.sm.internal.operations.console.Changes.ShardChanges;
import dev.sm.internal.operations.console.MigrationFlows.MigrationFlow;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardState;
import org.junit.jupiter.api.Test;

import static dev.sm.internal.operations.console.Views.held;
import static dev.sm.internal.operations.console.Views.service;
import static org.assertj.core.api.Assertions.assertThat;

class ChangesTests {

	@Test
	void tellsAllShardsToWhoHasSeenNothing() {
		List<Message> received = Changes.between(ConsoleView.NOTHING,
				Views.of(service(1, held("0", "p1", 5), held("1", "p2", 6),
						new ShardInfo("2", null, 0, ShardState.UNPLACED, 0, "no participant has the tag 'gpu'"))));
		assertThat(received).extracting(Message::name).containsExactly("service", "shards");
		ShardRows rows = ((AllShards) received.get(1).data()).shards();
		assertThat(rows.names()).containsExactly("p1", "p2");
		assertThat(rows.ids()).containsExactly("0", "1", "2");
		assertThat(rows.owners()).containsExactly(0, 1, -1);
		assertThat(rows.epochs()).containsExactly(5, 6, 0);
		assertThat(rows.states()).isEqualTo("HHU");
		assertThat(rows.reasons()).isEqualTo(Map.of(2, "no participant has the tag 'gpu'"));
	}

	@Test
	void tellsNothingOfTheSame() {
		ConsoleView view = Views.of(service(1, held("0", "p1", 5)));
		assertThat(Changes.between(view, view)).isEmpty();
		assertThat(Changes.between(view, Views.of(service(1, held("0", "p1", 5))))).isEmpty();
	}

	@Test
	void tellsOnlyTheShardsThatChanged() {
		ShardInfo[] before = IntStream.range(0, 20).mapToObj((i) -> held("" + i, "p1", 1)).toArray(ShardInfo[]::new);
		ShardInfo[] after = before.clone();
		after[7] = held("7", "p2", 2);
		after[19] = held("new", "p2", 2);
		List<Message> received = Changes.between(Views.of(service(1, before)), Views.of(service(2, after)));
		assertThat(received).extracting(Message::name).containsExactly("service", "changes");
		ShardChanges changes = (ShardChanges) received.get(1).data();
		assertThat(changes.rows()).extracting(ShardRow::id).containsExactly("7", "new");
		assertThat(changes.rows().get(0).owner()).isEqualTo("p2");
		assertThat(changes.gone()).containsExactly("19");
	}

	@Test
	void doesNotTellALoadThatLooksTheSame() {
		ShardInfo[] some = IntStream.range(0, 9).mapToObj((i) -> held("" + i, "p1", 1)).toArray(ShardInfo[]::new);
		ShardInfo[] other = some.clone();
		some[0] = new ShardInfo("0", "p1", 1, ShardState.HELD, 123.4, "");
		other[0] = new ShardInfo("0", "p1", 1, ShardState.HELD, 123.44, "");
		assertThat(Changes.between(Views.of(service(1, some)), Views.of(service(1, other)))).isEmpty();
		other[0] = new ShardInfo("0", "p1", 1, ShardState.HELD, 125, "");
		assertThat(Changes.between(Views.of(service(1, some)), Views.of(service(1, other)))).hasSize(1);
	}

	@Test
	void loadsHaveThreeDigits() {
		assertThat(ShardRows.rounded(0.0012345)).isCloseTo(0.00123, org.assertj.core.data.Offset.offset(1e-9));
		assertThat(ShardRows.rounded(98765)).isEqualTo(98800);
		assertThat(ShardRows.rounded(Double.NaN)).isZero();
		assertThat(ShardRows.rounded(-1)).isZero();
	}

	@Test
	void migrationFlowsBetweenPairsOfNodes() {
		MigrationStatus status = new MigrationStatus(MigrationPhase.RUN, MigrationMode.ACTIVE,
				Map.of("n1", 100, "n2", 100), Map.of("n1", 100, "n2", 100, "n3", 100), 5, 10L, 0.33, null, null, false);
		ConsoleView view = Views.view(Map.of(), Map.of("p", new PoolDescription("p", "weighted", List.of(), 0)),
				Map.of("p", status), List.of());
		MigrationFlows flows = new MigrationFlows();
		MigrationFlow flow = flows.of(view).get(0);
		assertThat(flow.flows()).extracting(ContinuumDiff.Move::to).containsOnly("n3");
		assertThat(flow.flows()).extracting(ContinuumDiff.Move::from).containsExactlyInAnyOrder("n1", "n2");
		assertThat(flow.flows().stream().mapToDouble(ContinuumDiff.Move::share).sum()).isBetween(0.32, 0.35);
		assertThat(flows.of(view).get(0).flows()).as("computed once").isSameAs(flow.flows());
	}

}
