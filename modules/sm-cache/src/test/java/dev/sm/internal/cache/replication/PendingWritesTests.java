package dev.sm.internal.cache.replication;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link PendingWrites} and {@link MissedKeysFile}.
 */
class PendingWritesTests {

	private static final byte[] KEY = { 'k', -1 };

	private final PendingWrites writes = new PendingWrites(2, Hints.NONE);

	@Test
	void keyIsUnsureWhileAWriteIsUnderWay() {
		assertThat(this.writes.mayBeStale(KEY)).isFalse();
		long number = this.writes.beginWrite(KEY);
		assertThat(this.writes.mayBeStale(KEY)).isTrue();
		assertThat(this.writes.mayBeStale(new byte[] { 'x' })).isFalse();
		assertThat(this.writes.endWrite(KEY, number, true)).isFalse();
		assertThat(this.writes.mayBeStale(KEY)).isFalse();
	}

	@Test
	void missedKeyIsUnsureUntilItIsRemoved() {
		assertThat(this.writes.endWrite(KEY, this.writes.beginWrite(KEY), false)).isTrue();
		assertThat(this.writes.mayBeStale(KEY)).isTrue();
		List<PendingWrites.Removal> removals = this.writes.beginRemovals(10);
		assertThat(removals).hasSize(1);
		assertThat(removals.get(0).key()).isEqualTo(KEY);
		assertThat(this.writes.beginRemovals(10)).as("one at a time").isEmpty();
		this.writes.endWrite(KEY, removals.get(0).number(), false);
		assertThat(this.writes.missed()).isEqualTo(1);
		PendingWrites.Removal again = this.writes.beginRemovals(10).get(0);
		this.writes.endWrite(KEY, again.number(), true);
		assertThat(this.writes.missed()).isZero();
		assertThat(this.writes.mayBeStale(KEY)).isFalse();
	}

	@Test
	void laterWriteMakesUpForAnEarlierOneWhicheverGetsAResponseFirst() {
		long first = this.writes.beginWrite(KEY);
		long second = this.writes.beginWrite(KEY);
		this.writes.endWrite(KEY, second, true);
		assertThat(this.writes.endWrite(KEY, first, false)).isFalse();
		assertThat(this.writes.mayBeStale(KEY)).isFalse();
		long third = this.writes.beginWrite(KEY);
		long fourth = this.writes.beginWrite(KEY);
		this.writes.endWrite(KEY, fourth, false);
		assertThat(this.writes.endWrite(KEY, third, true)).as("the earlier one does not make up for it").isTrue();
	}

	@Test
	void whoWaitsForAKeyWaitsForTheWritesThatAreUnderWayAndNoOthers() {
		assertThat(this.writes.whenWritesEnd(List.of(KEY))).isDone();
		long first = this.writes.beginWrite(KEY);
		long second = this.writes.beginWrite(KEY);
		CompletableFuture<?> settled = this.writes.whenWritesEnd(List.of(KEY, new byte[] { 'x' }));
		long third = this.writes.beginWrite(KEY);
		this.writes.endWrite(KEY, third, true);
		this.writes.endWrite(KEY, second, false);
		assertThat(settled).isNotDone();
		assertThat(this.writes.state(KEY)).isEqualTo(PendingWrites.State.WRITING);
		this.writes.endWrite(KEY, first, true);
		assertThat(settled).isDone();
		assertThat(this.writes.state(KEY)).isEqualTo(PendingWrites.State.KNOWN);
	}

	@Test
	void whatNobodyHasMakesUpForNothing() {
		this.writes.endWrite(KEY, this.writes.beginWrite(KEY), PendingWrites.End.VOID);
		assertThat(this.writes.state(KEY)).isEqualTo(PendingWrites.State.KNOWN);
		this.writes.endWrite(KEY, this.writes.beginWrite(KEY), PendingWrites.End.MISSED);
		this.writes.endWrite(KEY, this.writes.beginWrite(KEY), PendingWrites.End.VOID);
		assertThat(this.writes.state(KEY)).isEqualTo(PendingWrites.State.MISSED);
	}

	@Test
	void keyThatIsBeingWrittenIsNotRemoved() {
		this.writes.endWrite(KEY, this.writes.beginWrite(KEY), false);
		long number = this.writes.beginWrite(KEY);
		assertThat(this.writes.beginRemovals(10)).isEmpty();
		this.writes.endWrite(KEY, number, true);
		assertThat(this.writes.missed()).isZero();
	}

	@Test
	void moreThanIsRememberedMakesEverythingUnsure() {
		for (int i = 0; i < 3; i++) {
			byte[] key = { (byte) i };
			this.writes.endWrite(key, this.writes.beginWrite(key), false);
		}
		assertThat(this.writes.missed()).isEqualTo(2);
		assertThat(this.writes.overflowed()).isTrue();
		assertThat(this.writes.mayBeStale(KEY)).isTrue();
		this.writes.beginRemovals(10).forEach((removal) -> this.writes.endWrite(removal.key(), removal.number(), true));
		this.writes.onCleared();
		assertThat(this.writes.mayBeStale(KEY)).isFalse();
	}

	@Test
	void fileKeepsMissedKeysAndForgetsThemWhenTheyAreRemoved(@TempDir Path directory) {
		PendingWrites before = new PendingWrites(2, new MissedKeysFile(directory, "p", "n1"));
		before.endWrite(KEY, before.beginWrite(KEY), false);
		PendingWrites after = new PendingWrites(2, new MissedKeysFile(directory, "p", "n1"));
		assertThat(after.mayBeStale(KEY)).isTrue();
		after.beginRemovals(1).forEach((removal) -> after.endWrite(removal.key(), removal.number(), true));
		assertThat(new MissedKeysFile(directory, "p", "n1").read().keys()).isEmpty();
		assertThat(directory).isEmptyDirectory();
	}

	@Test
	void whatCannotBeReadCountsAsForgotten(@TempDir Path directory) throws IOException {
		PendingWrites before = new PendingWrites(9, new MissedKeysFile(directory, "p", "n1"));
		before.endWrite(KEY, before.beginWrite(KEY), false);
		Path file = directory.resolve("missed-p-n1.keys");
		Files.writeString(file, Files.readString(file, StandardCharsets.ISO_8859_1) + "%%%",
				StandardCharsets.ISO_8859_1);
		PendingWrites after = new PendingWrites(9, new MissedKeysFile(directory, "p", "n1"));
		assertThat(after.overflowed()).isTrue();
		assertThat(after.missed()).isEqualTo(1);
	}

}
