package dev.sm.internal.cache.migration;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import org.junit.jupiter.api.Test;

import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThat;

class MigrationParticipantTests {

	@Test
	void aConditionIsTestedOnTheEventLoopEvenIfThatIsFasterThanTheCaller() {
		Executor fastLoop = (task) -> CompletableFuture.runAsync(task, (run) -> new Thread(run, "loop").start()).join();
		try (Pools pools = TestPools.open(TestPools.memory(1))) {
			CompletableFuture<String> thread = new CompletableFuture<>();
			participantOn(fastLoop, pools).whenPhase((phase) -> thread.complete(Thread.currentThread().getName()));
			assertThat(thread).isCompletedWithValue("loop");
		}
	}

	private static MigrationParticipant participantOn(Executor loop, Pools pools) {
		MigrationParticipant running = ((MigrationRuntime) ReflectionTestUtils.getField(pools, "runtime"))
			.participant("p");
		MigrationContext context = (MigrationContext) ReflectionTestUtils.getField(running, "context");
		MigrationSupport support = (MigrationSupport) ReflectionTestUtils.getField(running, "support");
		return new MigrationParticipant(context, new MigrationSupport("p", support.mover(), support.scan(), null, loop,
				support.later(), support.clock()), running.known().phase(), 1, CacheListener.NONE);
	}

}
