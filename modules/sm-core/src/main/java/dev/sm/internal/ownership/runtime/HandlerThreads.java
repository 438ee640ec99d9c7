package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import org.jspecify.annotations.Nullable;

/**
 * Runs handler calls on a few threads while they return quickly, and adds threads when
 * calls would be queued for too long. So thousands of quick calls do not need thousands
 * of threads, and calls that hang do not hold up the queued ones. <em>Throughput</em>
 * here is the number of calls that return within the maximum queue time. Thread-safe.
 * <p>
 * A {@code ThreadPoolExecutor} cannot do this. Below its core size it starts a thread for
 * every call, however quick, and beyond that size it lets calls queue behind those that
 * hang.
 */
final class HandlerThreads implements Executor {

	/**
	 * Threads need a limit of their own. The state machine limits its calls, but not the
	 * drops after the end of a session, which are all submitted together.
	 */
	static final int MAX_THREADS = 1000;

	private static final int INITIAL_THREADS = 8;

	/** Below this number, threads are added without first measuring the throughput. */
	static final int EAGER_THREADS = 32;

	/** How often the throughput is measured within the maximum queue time. */
	private static final int MEASUREMENTS = 5;

	/** At this throughput per thread, calls count as quick, and no thread is added. */
	private static final int QUICK_THROUGHPUT_PER_THREAD = 10;

	/** The factor by which throughput must have grown for the threads to double again. */
	private static final double MIN_GAIN = 1.5;

	/**
	 * While calls are urgent, no thread is added if at least this many return between two
	 * {@linkplain #grow checks}.
	 */
	private static final int FAST_PROGRESS = 100;

	/** How long a thread waits for another call. */
	private static final Duration IDLE_TIMEOUT = Duration.ofMillis(20);

	private final Executor executor;

	private final BlockingQueue<Runnable> queue = new LinkedBlockingQueue<>();

	private final AtomicInteger threads = new AtomicInteger();

	/**
	 * The threads that the executor has not started yet. While there are any, asking for
	 * more would only fill the executor's queue.
	 */
	private final AtomicInteger starting = new AtomicInteger();

	private final AtomicInteger idle = new AtomicInteger();

	/** The calls that have returned since the last measurement. */
	private final AtomicInteger returned = new AtomicInteger();

	private final long maxQueueTimeNanos;

	private volatile boolean urgent;

	private @Nullable Long measuredSinceNanos;

	private double throughputAtLastGrowth;

	/**
	 * @param maxQueueTime how long a call may wait for a thread
	 */
	HandlerThreads(Executor executor, Duration maxQueueTime) {
		this.maxQueueTimeNanos = maxQueueTime.toNanos();
		this.executor = executor;
	}

	/**
	 * Runs a call when a thread is free.
	 * @throws RejectedExecutionException if the executor has no thread at all
	 */
	@Override
	public void execute(Runnable call) {
		this.queue.add(call);
		if (this.threads.get() < INITIAL_THREADS && this.queue.size() > this.idle.get()) {
			try {
				startThread();
			}
			catch (RejectedExecutionException ex) {
				if (this.threads.get() == 0 && this.queue.remove(call)) {
					throw ex;
				}
			}
		}
	}

	/**
	 * Lets the pool grow without first measuring the throughput, until the queue is
	 * empty. This is used when the session has ended, because the drop callbacks must
	 * then run promptly.
	 */
	void markUrgent() {
		this.urgent = hasQueuedCalls();
	}

	/**
	 * Doubles the number of threads if calls would wait too long at the present rate. To
	 * be called by one thread, again and again while it returns {@code true}.
	 * @param nowNanos the monotonic time in nanoseconds
	 * @return whether calls are waiting
	 */
	boolean grow(long nowNanos) {
		int threads = this.threads.get();
		int more = (this.starting.get() == 0 && measureAndCheckGrowth(threads, nowNanos))
				? Math.min(threads, MAX_THREADS - threads) : 0;
		try {
			for (int i = 0; i < more && hasQueuedCalls(); i++) {
				startThread();
			}
		}
		catch (RejectedExecutionException ex) {
			// The threads that are running already will take the queued calls.
		}
		boolean waiting = hasQueuedCalls();
		if (!waiting) {
			this.urgent = false;
			this.measuredSinceNanos = null;
			this.throughputAtLastGrowth = 0;
		}
		return waiting;
	}

	private boolean measureAndCheckGrowth(int threads, long nowNanos) {
		if (this.urgent || threads < EAGER_THREADS) {
			this.measuredSinceNanos = nowNanos;
			return this.returned.getAndSet(0) < Math.min(FAST_PROGRESS, threads);
		}
		if (this.measuredSinceNanos == null) {
			this.measuredSinceNanos = nowNanos;
			this.returned.set(0);
		}
		long elapsedNanos = nowNanos - this.measuredSinceNanos;
		if (elapsedNanos < this.maxQueueTimeNanos / MEASUREMENTS) {
			return false;
		}
		this.measuredSinceNanos = nowNanos;
		double throughput = (double) this.returned.getAndSet(0) * this.maxQueueTimeNanos / elapsedNanos;
		// Grow only if the last doubling has helped, or if all calls hang. More threads
		// do nothing for calls that wait for the CPU or for a connection pool.
		boolean slow = throughput < this.queue.size() && throughput < (double) threads * QUICK_THROUGHPUT_PER_THREAD
				&& throughput >= this.throughputAtLastGrowth * MIN_GAIN;
		if (slow || throughput == 0) {
			this.throughputAtLastGrowth = throughput;
			return true;
		}
		return false;
	}

	boolean hasQueuedCalls() {
		return !this.queue.isEmpty();
	}

	private void startThread() {
		this.threads.incrementAndGet();
		this.starting.incrementAndGet();
		try {
			this.executor.execute(this::work);
		}
		catch (RejectedExecutionException ex) {
			this.threads.decrementAndGet();
			this.starting.decrementAndGet();
			throw ex;
		}
	}

	private void work() {
		this.starting.decrementAndGet();
		while (true) {
			for (Runnable call = next(); call != null; call = next()) {
				call.run();
				this.returned.incrementAndGet();
			}
			this.threads.decrementAndGet();
			// A call that was queued just now may have started no thread, because this
			// one was still counted. Check again, or that call might never run.
			if (!hasQueuedCalls()) {
				return;
			}
			this.threads.incrementAndGet();
		}
	}

	private @Nullable Runnable next() {
		Runnable call = this.queue.poll();
		if (call != null) {
			return call;
		}
		this.idle.incrementAndGet();
		try {
			return this.queue.poll(IDLE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
		}
		catch (InterruptedException ex) {
			return null;
		}
		finally {
			this.idle.decrementAndGet();
		}
	}

}
