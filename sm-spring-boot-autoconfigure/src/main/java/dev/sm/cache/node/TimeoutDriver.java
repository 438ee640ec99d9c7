package dev.sm.cache.node;

import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

import dev.sm.concurrent.DaemonThreads;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Driver that ends operations when they time out. It uses one daemon thread for all
 * pools, which starts with the first operation and parks while there is none.
 */
public final class TimeoutDriver implements AutoCloseable {

	/** How often deadlines are checked, in nanoseconds. */
	public static final long TICK = 20_000_000;

	private static final Logger logger = LoggerFactory.getLogger(TimeoutDriver.class);

	private final TimeoutQueue deadlines = new TimeoutQueue();

	private final LongSupplier clock;

	private final Scheduler later;

	private final String name = UUID.randomUUID().toString();

	private final AtomicLong names = new AtomicLong();

	private volatile @Nullable Thread thread;

	private volatile boolean idle;

	private volatile boolean closed;

	public TimeoutDriver(@Nullable LongSupplier clock) {
		this(clock, new Timer());
	}

	public TimeoutDriver(@Nullable LongSupplier clock, Scheduler later) {
		this.clock = (clock != null) ? clock : System::nanoTime;
		this.later = later;
	}

	public LongSupplier clock() {
		return this.clock;
	}

	/** Returns a globally unique name without spaces. */
	public String unique() {
		return this.name + ":" + this.names.incrementAndGet();
	}

	/** Returns a uniform random number, above 0 and at most 1. */
	public double random() {
		return 1 - ThreadLocalRandom.current().nextDouble();
	}

	public void add(TimeoutQueue.Expiring expiring) {
		this.deadlines.add(expiring);
		if (this.closed) {
			this.deadlines.expireAll();
		}
		else if (this.thread == null) {
			start();
		}
		else if (this.idle) {
			LockSupport.unpark(this.thread);
		}
	}

	/** Runs a short task after a delay, on a thread that only runs such tasks. */
	public void later(long nanos, Runnable task) {
		this.later.run(nanos, task);
	}

	/** Returns the scheduler of short tasks, which run on a thread of their own. */
	public Scheduler later() {
		return this.later;
	}

	private synchronized void start() {
		if (this.thread == null && !this.closed) {
			Thread started = DaemonThreads.create("sm-cache-deadlines", this::run);
			this.thread = started;
			started.start();
		}
	}

	private void run() {
		while (!this.closed) {
			this.idle = true;
			if (this.deadlines.isEmpty() && !this.closed) {
				LockSupport.park(this);
			}
			this.idle = false;
			LockSupport.parkNanos(this, TICK);
			try {
				this.deadlines.expire(this.clock.getAsLong());
			}
			catch (RuntimeException ex) {
				logger.warn("A callback of a timed-out operation failed", ex);
			}
		}
		this.deadlines.expireAll();
	}

	/** Ends everything in progress, and stops the thread. */
	@Override
	public void close() {
		this.closed = true;
		LockSupport.unpark(this.thread);
		this.deadlines.expireAll();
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
