package dev.sm.internal.state.table;

import dev.sm.internal.state.key.StateKey;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class RecentWritesTests {

	private final RecentWrites writes = new RecentWrites(1, 0);

	@Test
	void writeConcernsOnlyItsKeyAndEarlierSnapshots() {
		this.writes.recordWrite(key("a"), 10);
		assertThat(this.writes.mayBeWrittenSince(key("a"), 10)).isTrue();
		assertThat(this.writes.mayBeWrittenSince(key("a"), 11)).isFalse();
		assertThat(this.writes.mayBeWrittenSince(key("b"), 5)).isFalse();
	}

	@Test
	void anyKeyMayHaveBeenTheLatestForgottenWrite() {
		this.writes.recordWrite(key("a"), 20);
		this.writes.recordWrite(key("b"), 10);
		this.writes.recordWrite(key("c"), 30);
		assertThat(this.writes.mayBeWrittenSince(key("any"), 20)).isTrue();
		assertThat(this.writes.mayBeWrittenSince(key("any"), 21)).isFalse();
	}

	private static StateKey key(String key) {
		return new StateKey("orders", "likes", key);
	}

}
