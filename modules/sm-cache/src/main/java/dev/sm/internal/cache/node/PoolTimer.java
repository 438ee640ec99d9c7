package dev.sm.internal.cache.node;

import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

import dev.sm.internal.concurrent.TimeoutQueue;
import dev.sm.internal.concurrent.TimeoutScheduler;

/**
 * The clock, the timeouts and the delayed tasks that all pools of an instance share.
 * Thread-safe.
 */
public final class PoolTimer implements AutoCloseable {

	private final TimeoutScheduler deadlines;

	private final LongSupplier clock;

	private final Scheduler later;

	private final String name = UUID.randomUUID().toString();

	private final AtomicLong names = new AtomicLong();

	public PoolTimer(LongSupplier clock) {
		this(clock, new Timer());
	}

	public PoolTimer(LongSupplier clock, Scheduler later) {
		this.clock = clock;
		this.later = later;
		this.deadlines = new TimeoutScheduler("sm-cache-deadlines", this.clock);
	}

	public LongSupplier clock() {
		return this.clock;
	}

	/** Returns a globally unique name without spaces. */
	public String nextUniqueName() {
		return this.name + ":" + this.names.incrementAndGet();
	}

	public void add(TimeoutQueue.Expiring expiring) {
		this.deadlines.add(expiring);
	}

	/**
	 * Returns the scheduler of delayed tasks. They share a thread, and must not block.
	 */
	public Scheduler later() {
		return this.later;
	}

	/** Times out all pending requests, and stops the thread that checks deadlines. */
	@Override
	public void close() {
		this.deadlines.close();
	}

	/**
	 * Runs tasks on the JDK's shared timer thread. A timeout is removed from its queue as
	 * soon as the future completes, so finished operations do not pile up there.
	 */
	private static final class Timer implements Scheduler {

		@Override
		public void run(long nanos, Runnable task) {
			CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, Runnable::run).execute(task);
		}

		@Override
		public void unlessDone(CompletableFuture<?> future, long nanos, Runnable task) {
			future.copy().orTimeout(nanos, TimeUnit.NANOSECONDS).whenComplete((done, failure) -> {
				if (!future.isDone()) {
					task.run();
				}
			});
		}

	}

}
