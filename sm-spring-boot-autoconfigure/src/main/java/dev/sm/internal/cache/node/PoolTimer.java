package dev.sm.internal.cache.node;

import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

import dev.sm.internal.concurrent.TimeoutQueue;
import dev.sm.internal.concurrent.TimeoutScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Timer with the clock, the timeouts and the delayed tasks of all pools.
 */
public final class PoolTimer implements AutoCloseable {

	private final TimeoutScheduler deadlines;

	private final LongSupplier clock;

	private final Scheduler later;

	private final String name = UUID.randomUUID().toString();

	private final AtomicLong names = new AtomicLong();

	public PoolTimer(@Nullable LongSupplier clock) {
		this(clock, new Timer());
	}

	public PoolTimer(@Nullable LongSupplier clock, Scheduler later) {
		this.clock = (clock != null) ? clock : System::nanoTime;
		this.later = later;
		this.deadlines = new TimeoutScheduler("sm-cache-deadlines", this.clock);
	}

	public LongSupplier clock() {
		return this.clock;
	}

	/** Returns a globally unique name without spaces. */
	public String unique() {
		return this.name + ":" + this.names.incrementAndGet();
	}

	public void add(TimeoutQueue.Expiring expiring) {
		this.deadlines.add(expiring);
	}

	/** Returns the scheduler of short tasks, which run on a thread of their own. */
	public Scheduler later() {
		return this.later;
	}

	/** Ends everything in progress, and stops the thread. */
	@Override
	public void close() {
		this.deadlines.close();
	}

	/** Scheduler on the JVM's own timer, which removes completed tasks at once. */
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
