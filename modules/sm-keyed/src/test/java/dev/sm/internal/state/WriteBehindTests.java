package dev.sm.internal.state;

import java.time.Clock;
import java.time.Duration;
import java.util.Map;

import dev.sm.internal.fence.OwnedShard;
import dev.sm.internal.ownership.RunningChange;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.willAnswer;
import static org.mockito.Mockito.spy;

class WriteBehindTests {

	private final InMemoryStateTable table = spy(new InMemoryStateTable());

	private final WriteBehind writeBehind = new WriteBehind(this.table, new StateCache(10_000, () -> true),
			new StateLosses(), () -> 0, Duration.ofSeconds(1), 10_000);

	private final OwnedShard shard = new OwnedShard("0", 1);

	@Test
	void changeThatArrivesDuringTheFlushInWhichTheShardIsLostIsStillWritten() {
		update("early");
		willAnswer((write) -> {
			update("late");
			this.shard.lose();
			return write.callRealMethod();
		}).willCallRealMethod().given(this.table).write(any());

		this.writeBehind.flushAll();
		this.writeBehind.flushAll();

		assertThat(this.table.scan("orders", "likes")).map(Map.Entry::getKey)
			.containsExactlyInAnyOrder("early", "late");
		assertThat(this.table.markDirty(new OwnedShard("0", 2))).as("whether a loss is reported").isFalse();
	}

	private void update(String key) {
		RunningChange.run("likes",
				() -> this.writeBehind.update(new StateKey("orders", "likes", key), this.shard,
						new Expiry(null, Clock.systemUTC()),
						(current) -> new StateRow(StateRow.nextVersion(), new byte[] { '1' }, 0)));
	}

}
