package dev.sm.internal.ownership.controller;

import java.time.Duration;
import java.util.Map;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.internal.ownership.BusyTime;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.view.ServiceState;
import dev.sm.internal.simulation.TestSettings;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ShardLoadTrackerTests {

	private final ServiceState state = new ServiceState(new ServiceKeys("/sm/orders"), Keys.MAX_VALUE_BYTES);

	private final ShardLoadTracker loads = new ShardLoadTracker(this.state, TestSettings.LOADS);

	private long revision;

	@Test
	void loadsThatOwnersTellAreKnown() {
		report("p1", 5, 3);
		assertThat(this.loads.updateLoads(0)).isEqualTo(Map.of("7", 3.0));
		assertThat(this.loads.updateLoads(1)).isSameAs(this.loads.updateLoads(2));
	}

	@Test
	void loadOutlivesTheMoveOfItsShardAndFades() {
		report("p1", 5, 100);
		this.loads.updateLoads(0);
		this.state.apply(this.state.keys().status("p1"), null);
		assertThat(this.loads.updateLoads(minutes(1))).isEqualTo(Map.of("7", 100.0));
		report("p2", 6, 200);
		assertThat(this.loads.updateLoads(minutes(1))).isEqualTo(Map.of("7", 100.0));
		assertThat(this.loads.updateLoads(minutes(3))).isEqualTo(Map.of("7", 150.0));
	}

	@Test
	void loadThatIsNoLongerReportedIsForgotten() {
		report("p1", 5, 100);
		this.loads.updateLoads(0);
		report("p1", 5, Double.NaN);
		this.loads.updateLoads(0);
		assertThat(this.loads.updateLoads(minutes(5) - 1)).hasSize(1);
		assertThat(this.loads.updateLoads(minutes(5))).isEmpty();
	}

	@Test
	void loadThatStaysTheSameIsNotForgotten() {
		report("p1", 5, 100);
		this.loads.updateLoads(0);
		assertThat(this.loads.updateLoads(minutes(50))).isEqualTo(Map.of("7", 100.0));
		this.state.apply(this.state.keys().status("p1"), null);
		assertThat(this.loads.updateLoads(minutes(51))).hasSize(1);
		assertThat(this.loads.updateLoads(minutes(56) - 1)).hasSize(1);
		assertThat(this.loads.updateLoads(minutes(56))).isEmpty();
	}

	@Test
	void loadsArePartialWhereSomeAreNotReported() {
		assertThat(this.loads.arePartial()).isFalse();
		report("p1", 5, Double.NaN);
		this.loads.updateLoads(0);
		assertThat(this.loads.arePartial()).as("no load is reported").isFalse();
		report("p2", "8", 6, 1);
		this.loads.updateLoads(0);
		assertThat(this.loads.arePartial()).isTrue();
		report("p1", 5, 1);
		this.loads.updateLoads(0);
		assertThat(this.loads.arePartial()).isFalse();
	}

	private void report(String participant, long epoch, double load) {
		report(participant, "7", epoch, load);
	}

	private void report(String participant, String shard, long epoch, double load) {
		StatusDocument status = new StatusDocument("session", 1,
				StatusDocument.NONE_HELD.with(shard,
						new StatusDocument.Held(StatusDocument.Stage.HELD, epoch, load, BusyTime.Sample.IDLE, "")),
				StatusDocument.NONE_PREPARED, StatusDocument.NONE_FAILING);
		String key = this.state.keys().status(participant);
		this.state.apply(key, new Entry(key, status.encode(), ++this.revision, null));
	}

	private static long minutes(int minutes) {
		return Duration.ofMinutes(minutes).toNanos();
	}

}
