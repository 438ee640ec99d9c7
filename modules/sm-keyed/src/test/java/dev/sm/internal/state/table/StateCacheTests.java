package dev.sm.internal.state.table;

import dev.sm.internal.fence.OpenTransactions.Outcome;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.table.StateCache.Access;
import dev.sm.internal.state.table.StateCache.CachedRow;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Reads and writes of one key overlap, and must never leave a stale row in memory. */
class StateCacheTests {

	private static final StateKey KEY = key("key");

	private static final int CAPACITY_BYTES = 10_000;

	/** The cache has room for two values of this size, but not for three. */
	private static final int VALUE_BYTES = 1000;

	private final StateCache cache = new StateCache(CAPACITY_BYTES, () -> true);

	private final LosableShard shard = new LosableShard("0", 1);

	private final StateRow older = row(VALUE_BYTES);

	private final StateRow newer = row(VALUE_BYTES);

	@Test
	void laterOwnershipDoesNotSeeTheRowsOfAnEarlierOne() {
		read(KEY, this.older);
		assertThat(cached()).isSameAs(this.older);
		LosableShard later = new LosableShard("0", 3);
		assertThat(this.cache.get(KEY, later)).isNull();
		assertThat(this.cache.getUnverified(KEY, later)).isNull();
	}

	@Test
	void slowReadDoesNotReplaceTheRowOfAWriteThatOvertookIt() {
		readOlderRowDuring(() -> commit(this.cache.beginWrite(KEY), this.newer));
		assertThat(cached()).isSameAs(this.newer);
	}

	@Test
	void readThatBeganDuringAWriteDoesNotReplaceItsRow() {
		Access write = this.cache.beginWrite(KEY);
		readOlderRowDuring(() -> commit(write, this.newer));
		assertThat(cached()).isSameAs(this.newer);
	}

	@Test
	void slowReadDetectsAWriteEvenAfterAnotherReadHasEnded() {
		readOlderRowDuring(() -> {
			read(KEY, this.older);
			commit(this.cache.beginWrite(KEY), this.newer);
		});
		assertThat(cached()).isSameAs(this.newer);
	}

	@Test
	void keyCountsAsBeingWrittenUntilTheWriteEndsDespiteConcurrentReads() {
		readOlderRowDuring(() -> {
			Access write = this.cache.beginWrite(KEY);
			read(KEY, this.older);
			assertThat(this.cache.isBeingWritten(KEY)).isTrue();
			commit(write, this.newer);
			assertThat(this.cache.isBeingWritten(KEY)).isFalse();
		});
	}

	@Test
	void writesThatReportTheirCommitsOutOfOrderAreNotCached() {
		read(KEY, row(VALUE_BYTES));
		Access first = this.cache.beginWrite(KEY);
		Access second = this.cache.beginWrite(KEY);
		commit(second, this.newer);
		assertThat(cached()).isNull();
		commit(first, this.older);
		assertThat(cached()).isNull();
	}

	@Test
	void writeIsNotCachedIfAnotherWriteLockedTheRowAfterIt() {
		Access slow = this.cache.beginWrite(KEY);
		Access fast = this.cache.beginWrite(KEY);
		this.cache.markRowLocked(slow);
		commit(slow, this.newer);
		commit(fast, this.older);
		assertThat(cached()).isNull();
	}

	@Test
	void rowOfARolledBackWriteIsNotCached() {
		write(Outcome.ROLLED_BACK);
		assertThat(cached()).isNull();
	}

	@Test
	void keyStaysInDoubtUntilAWriteCommits() {
		write(Outcome.UNKNOWN);
		write(Outcome.ROLLED_BACK);
		clear();
		read(KEY, this.older);
		assertThat(cached()).isNull();
		write(Outcome.COMMITTED);
		assertThat(cached()).isSameAs(this.newer);
	}

	@Test
	void readFromBeforeAFailoverIsNotCachedAfterIt() {
		readOlderRowDuring(this::clear);
		assertThat(cached()).isNull();
	}

	@Test
	void writeFromBeforeAFailoverIsNotCachedAfterIt() {
		Access write = this.cache.beginWrite(KEY);
		clear();
		commit(write, this.older);
		assertThat(cached()).isNull();
	}

	@Test
	void slowReadIsNotCachedAfterBothAWriteAndAFailover() {
		readOlderRowDuring(() -> {
			write(Outcome.COMMITTED);
			clear();
		});
		assertThat(cached()).isNull();
	}

	@Test
	void replacedRowNoLongerCountsTowardTheCapacity() {
		read(KEY, this.older);
		read(key("other"), this.older);
		read(key("other"), this.newer);
		assertThat(cached()).isSameAs(this.older);
	}

	@Test
	void keyOrValueThatIsLargerThanTheCacheEvictsNothing() {
		StateKey longKey = key("k".repeat(CAPACITY_BYTES));
		read(KEY, this.older);
		read(longKey, StateRow.ABSENT);
		read(key("large"), row(CAPACITY_BYTES));
		assertThat(cached()).isSameAs(this.older);
		assertThat(this.cache.get(longKey, this.shard)).isNull();
		assertThat(this.cache.get(key("large"), this.shard)).isNull();
	}

	private StateRow cached() {
		return this.cache.get(KEY, this.shard);
	}

	private void read(StateKey key, StateRow row) {
		this.cache.load(key, this.shard, () -> row);
	}

	private void readOlderRowDuring(Runnable meanwhile) {
		this.cache.load(KEY, this.shard, () -> {
			meanwhile.run();
			return this.older;
		});
	}

	private void write(Outcome outcome) {
		this.cache.endWrite(this.cache.beginWrite(KEY), outcome, new CachedRow(this.shard, this.newer, true));
	}

	private void commit(Access write, StateRow row) {
		this.cache.endWrite(write, Outcome.COMMITTED, new CachedRow(this.shard, row, true));
	}

	private void clear() {
		this.cache.clear(() -> {
		});
	}

	private static StateKey key(String key) {
		return new StateKey("orders", "texts", key);
	}

	private static StateRow row(int bytes) {
		return new StateRow(StateRow.nextVersion(), new byte[bytes], 0);
	}

}
