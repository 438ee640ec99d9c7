package dev.sm.internal.concurrent;

import java.io.IOException;
import java.sql.SQLException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

import static org.assertj.core.api.Assertions.assertThat;

@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
class CausesTests {

	private final IOException inner = new IOException("inner");

	private final IllegalStateException outer = new IllegalStateException("outer", this.inner);

	@Test
	void exceptionWithoutCauseIsItsOwnRoot() {
		assertThat(Causes.root(this.inner)).isSameAs(this.inner);
	}

	@Test
	void findReturnsTheOutermostMatch() {
		assertThat(Causes.find(this.outer, Exception.class)).isSameAs(this.outer);
		assertThat(Causes.find(this.outer, IOException.class)).isSameAs(this.inner);
	}

	@Test
	void exceptionsThatCauseEachOtherAreVisitedOnce() {
		this.inner.initCause(this.outer);
		assertThat(Causes.of(this.outer)).containsExactly(this.outer, this.inner);
		assertThat(Causes.root(this.outer)).isSameAs(this.inner);
		assertThat(Causes.contains(this.outer, SQLException.class)).isFalse();
	}

}
