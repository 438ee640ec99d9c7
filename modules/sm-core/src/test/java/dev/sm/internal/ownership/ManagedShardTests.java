package dev.sm.internal.ownership;

import java.util.List;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.ownership.OpenResults.OpenResult;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

class ManagedShardTests {

	private final LosableShard shard = new LosableShard("0", 1);

	private final TrackedShard run = new TrackedShard(this.shard);

	@Test
	void lossIsNotRecordedUntilHeldReturnsFalse() {
		assertThat(this.run.held()).isTrue();
		this.shard.expireUnnoticed();
		assertThat(this.run.hasSeenLoss()).isFalse();
	}

	@Test
	void lossSeenByACallIsNotRecordedForAJobRun() {
		TrackedShard call = new TrackedShard(this.shard);
		this.shard.expireUnnoticed();
		Boolean held = CurrentShard.runFor(call, call::held);
		assertThat(held).isFalse();
		assertThat(call.hasSeenLoss()).isTrue();
		assertThat(this.run.hasSeenLoss()).isFalse();
	}

	/** A run may have started that thread, and stop early because of the answer. */
	@Test
	void lossSeenByAnUnknownThreadIsRecordedForAllWork() {
		this.shard.expireUnnoticed();
		ManagedShard.rememberIfLost(this.shard);
		assertThat(this.run.hasSeenLoss()).isTrue();
	}

	@Test
	void trackedShardEqualsOnlyTheOwnershipThatItWraps() {
		assertThat(ManagedShard.of(this.run)).isSameAs(this.shard);
		assertThat(this.shard).isEqualTo(this.run)
			.hasSameHashCodeAs(this.run)
			.isNotEqualTo(new TrackedShard(new LosableShard("0", 1)));
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void customShardImplementationIsValidOnlyIfItIsHeld(boolean held) {
		assertThat(ManagedShard.of(new TestShard("orders", "0", 1, held)).isValid()).isEqualTo(held);
	}

	@Test
	void customShardImplementationIsFencedByServiceNameAndContainsNoKeys() {
		ManagedShard adapter = ManagedShard.of(TestShard.held("0"));
		assertThat(adapter.service()).isEqualTo("orders");
		assertThat(adapter.fencedService()).isEqualTo("orders");
		assertThat(adapter.contains("ada")).isFalse();
		assertThat(adapter.retired()).isEqualTo(RetiredShards.NONE);
	}

	@Test
	void eachKeyBelongsToExactlyOneFixedShard() {
		List<ManagedShard> shards = List.of(oneOfTwo("0"), oneOfTwo("1"));
		for (int number = 0; number < 20; number++) {
			String key = "user-" + number;
			assertThat(shards).filteredOn((shard) -> shard.contains(key))
				.extracting(Shard::id)
				.containsExactly(ManagedShard.idFor(key, shards.size()));
		}
	}

	@Test
	void cutOffAffectsOnlyTheResultsOfItsKeyAndCompletesWhenTheyAreClosed() {
		OpenResult stream = this.shard.openResults().open("ada");
		OpenResult other = this.shard.openResults().open("bob");
		CompletableFuture<?> closed = this.shard.openResults().cutOff("ada");
		assertThat(stream.cutOff()).isDone();
		assertThat(other.cutOff()).isNotDone();
		assertThat(closed).isNotDone();
		stream.close();
		assertThat(closed).isDone();
		assertThat(this.shard.openResults().hasAny("ada")).isFalse();
	}

	private static ManagedShard oneOfTwo(String id) {
		return new LosableShard("orders", id, 1, () -> 0, 2, RetiredShards.NONE);
	}

}
