package dev.sm.internal.state;

import java.util.Map;

import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.RetiredShards;
import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.state.table.InMemoryStateTable;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.state.KeyedState;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** Where a state may be used. One instance must refuse what would fail with ten. */
class KeyAccessTests {

	private final Owner owner = new Owner(null, new InMemoryStateTable(), 1, 0);

	private final KeyedState<Integer> counts = this.owner.states.durable("counts", Integer.class);

	private final Shard boiler = new TestShard("devices", "boiler", 1, true);

	@Test
	void stateIsRefusedOnAThreadThatRunsForNoShard() {
		assertThatIllegalStateException().isThrownBy(() -> this.counts.get("key"))
			.withMessageContaining("@ShardKey parameter");
		assertThatIllegalStateException().isThrownBy(() -> this.counts.remove("key"))
			.withMessageContaining("@ShardKey parameter");
	}

	@Test
	void keyOfAnotherShardIsRefusedEvenOnASingleInstance() {
		RetiredShards split = new RetiredShards(1, 0);
		String foreignKey = Owner.keyOf(new LosableShard("1", 1, split));
		assertRefused(new LosableShard("0", 1, split), this.counts, foreignKey, "Use the key of the call");
	}

	@Test
	void stateIsRefusedInASingleJob() {
		assertRefused(new TestShard("jobs", "report", 1, true), this.counts, "key", "in a single job");
	}

	@Test
	void stateIsRefusedForAShardOfAnotherService() {
		assertRefused(this.boiler, this.counts, "boiler", "forService(\"devices\")");
	}

	@Test
	void namedShardHasItsIdAsItsOnlyKey() {
		KeyedState<Integer> polls = this.owner.states.forService("devices").durable("polls", Integer.class);
		CurrentShard.runFor(this.boiler, () -> polls.update("boiler", (none) -> 1));
		assertRefused(this.boiler, polls, "pump", "Use the id of the shard");
		assertThat(polls.scan()).containsExactly(Map.entry("boiler", 1));
	}

	@Test
	void changeDoesNotRunForAShardThatIsLost() {
		this.owner.shard.lose();
		assertThatExceptionOfType(ShardNotHeldException.class)
			.isThrownBy(() -> this.owner.atTheShard(this.counts).update("key", (none) -> {
				throw new AssertionError("the change has run");
			}));
	}

	private static void assertRefused(Shard shard, KeyedState<Integer> state, String key, String advice) {
		assertThatIllegalStateException().isThrownBy(() -> CurrentShard.runFor(shard, () -> state.get(key)))
			.withMessageContaining(advice);
		assertThatIllegalStateException()
			.isThrownBy(() -> CurrentShard.runFor(shard, () -> state.update(key, (none) -> 1)))
			.withMessageContaining(advice);
	}

}
