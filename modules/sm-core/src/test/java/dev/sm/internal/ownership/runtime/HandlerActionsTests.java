package dev.sm.internal.ownership.runtime;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceEvent;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class HandlerActionsTests {

	private final List<ServiceEvent> posted = new ArrayList<>();

	private final CompletableFuture<Void> work = new CompletableFuture<>();

	private final List<String> calls = new ArrayList<>();

	@Test
	void resultHasTheIdOfItsInvocation() {
		handler(Runnable::run)
			.perform(new ServiceAction.Invoke(42, ServiceAction.Call.ADD, TestShard.held("7"), false, false));
		assertThat(this.calls).containsExactly("add 7");
		assertThat(this.posted).endsWith(new ServiceEvent.InvocationDone(42, null));
	}

	@Test
	void plannedDropOfABusyShardIsDeferredWithoutAThread() {
		List<Runnable> threads = new ArrayList<>();
		Shard shard = TestShard.held("7");
		handler(threads::add).perform(new ServiceAction.Invoke(42, ServiceAction.Call.DROP, shard, true, false));
		assertThat(this.posted).containsExactly(new ServiceEvent.DropDeferred(42));
		this.work.completeExceptionally(new IllegalStateException("the run has failed"));
		assertThat(this.posted).endsWith(new ServiceEvent.Quiesced("7", shard.epoch()));
		assertThat(threads).isEmpty();
	}

	@Test
	void invocationRejectedByTheExecutorIsReportedAsFailed() {
		handler((task) -> {
			throw new RejectedExecutionException("full");
		}).perform(new ServiceAction.Invoke(42, ServiceAction.Call.ADD, TestShard.held("7"), false, false));
		assertThat(this.posted)
			.containsExactly(new ServiceEvent.InvocationDone(42, "the executor rejected the handler call: full"));
	}

	@Test
	void callIsReportedAsStartedOnlyWhenItGetsAThread() {
		List<Runnable> threads = new ArrayList<>();
		handler(threads::add)
			.perform(new ServiceAction.Invoke(42, ServiceAction.Call.ADD, TestShard.held("7"), false, false));
		assertThat(this.posted).isEmpty();
		threads.forEach(Runnable::run);
		assertThat(this.posted).startsWith(new ServiceEvent.InvocationStarted(42));
	}

	@Test
	void eachRetryGetsItsOwnThreadInsteadOfBeingQueued() {
		List<Runnable> threads = new ArrayList<>();
		HandlerActions handler = handler(threads::add);
		for (int id = 0; id < 100; id++) {
			handler
				.perform(new ServiceAction.Invoke(id, ServiceAction.Call.ADD, TestShard.held("d" + id), false, true));
		}
		assertThat(handler.hasQueuedCalls()).isFalse();
		assertThat(threads).hasSize(100);
	}

	@Test
	void interruptOfAnUnknownInvocationDoesNothing() {
		assertThat(handler(Runnable::run).perform(new ServiceAction.Interrupt(42))).isTrue();
		assertThat(this.posted).isEmpty();
	}

	@Test
	void loadsAreMeasured() {
		handler(Runnable::run).perform(new ServiceAction.MeasureLoads(List.of(TestShard.held("7"))));
		assertThat(this.posted).containsExactly(new ServiceEvent.LoadsMeasured(Map.of("7", 17.0)));
	}

	@Test
	void performReturnsFalseForAnActionThatDoesNotInvolveTheHandler() {
		assertThat(handler(Runnable::run).perform(new ServiceAction.Ready())).isFalse();
	}

	@Test
	void dropOfALostShardDoesNotWaitForItsWork() {
		handler(Runnable::run)
			.perform(new ServiceAction.Invoke(42, ServiceAction.Call.DROP, TestShard.lost("7"), true, false));
		assertThat(this.posted).endsWith(new ServiceEvent.InvocationDone(42, null));
	}

	@Test
	void eventIsPostedWhenAnAddedShardIsFencedOffOrRestarted() {
		ManagedShard shard = ManagedShard.of(TestShard.held("7"));
		handler(Runnable::run).perform(new ServiceAction.Invoke(42, ServiceAction.Call.ADD, shard, false, false));
		shard.markFencedOff();
		shard.restart();
		assertThat(this.posted).endsWith(new ServiceEvent.FencedOff("7", shard.epoch()),
				new ServiceEvent.RestartRequested("7", shard.epoch()));
	}

	private HandlerActions handler(Executor executor) {
		return new HandlerActions("p1", TestSettings.service("orders", 8), new ShardCallback() {

			@Override
			public void add(Shard shard) {
				HandlerActionsTests.this.calls.add("add " + shard.id());
			}

			@Override
			public CompletionStage<?> quiesce(Shard shard) {
				return HandlerActionsTests.this.work;
			}

			@Override
			public double load(Shard shard) {
				return 10 + Integer.parseInt(shard.id());
			}

		}, executor, () -> 0, this.posted::add);
	}

}
