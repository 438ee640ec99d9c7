package dev.sm.internal.handler;

import java.time.Instant;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

import dev.sm.handler.ShardScheduled;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.support.SimpleTriggerContext;

/**
 * Runs of one scheduled method for one shard, from its add to its drop. The next run is
 * scheduled when the last one has ended, so that they never overlap. Thread-safe.
 */
final class ShardTask implements Runnable {

	private static final Logger logger = LoggerFactory.getLogger(ShardScheduled.class);

	private final ScheduledMethod method;

	private final Shard shard;

	private final TaskScheduler scheduler;

	private final ObservationRegistry observations;

	private final CronLog log;

	private final Trigger trigger;

	private final SimpleTriggerContext last;

	private final ReentrantLock lock = new ReentrantLock();

	private final Condition ended = this.lock.newCondition();

	private Instant due = Instant.MIN;

	private @Nullable ScheduledFuture<?> next;

	private @Nullable Thread running;

	private boolean stopped;

	ShardTask(ScheduledMethod method, Shard shard, Scheduling scheduling) {
		this.method = method;
		this.shard = shard;
		this.scheduler = scheduling.scheduler();
		this.observations = scheduling.observations();
		this.log = new CronLog(method, shard, scheduling.runs());
		this.trigger = method.schedule().trigger(shard, this.scheduler.getClock());
		this.last = new SimpleTriggerContext(this.scheduler.getClock());
	}

	void start() {
		Instant doneUntil = this.log.begin(now());
		if (doneUntil != null) {
			this.last.update(doneUntil, doneUntil, doneUntil);
		}
		schedule();
	}

	private void schedule() {
		this.lock.lock();
		try {
			Instant next = this.stopped ? null : this.trigger.nextExecution(this.last);
			if (next != null) {
				this.due = next;
				this.next = this.scheduler.schedule(this, next);
			}
		}
		finally {
			this.lock.unlock();
		}
	}

	/**
	 * Runs the method if the shard is still held. Otherwise the shard will be dropped
	 * soon, and no further run is scheduled.
	 */
	@Override
	public void run() {
		if (begin()) {
			try {
				Instant started = now();
				boolean complete = call();
				this.last.update(this.due, started, now());
				this.log.ran(now().isBefore(this.due) ? this.due : now(), complete);
			}
			finally {
				end();
			}
			schedule();
		}
	}

	private boolean call() {
		try {
			this.method.run(this.shard, this.observations);
			return true;
		}
		catch (Throwable ex) {
			boolean stopped = isStopped();
			if (stopped || ex instanceof ShardNotHeldException) {
				logger.info("{} was interrupted for shard '{}', which has moved: {}", this.method, this.shard.id(),
						ex.toString());
			}
			else {
				logger.error("{} failed for shard '{}' of service '{}'", this.method, this.shard.id(),
						this.shard.service(), ex);
			}
			return !stopped;
		}
	}

	private boolean begin() {
		this.lock.lock();
		try {
			if (!this.stopped && this.shard.held()) {
				this.running = Thread.currentThread();
				return true;
			}
			return false;
		}
		finally {
			this.lock.unlock();
		}
	}

	private void end() {
		this.lock.lock();
		try {
			this.running = null;
			Thread.interrupted();
			this.ended.signalAll();
		}
		finally {
			this.lock.unlock();
		}
	}

	private boolean isStopped() {
		this.lock.lock();
		try {
			return this.stopped;
		}
		finally {
			this.lock.unlock();
		}
	}

	/** Cancels all further runs. */
	void cancel() {
		this.lock.lock();
		try {
			this.stopped = true;
			if (this.next != null) {
				this.next.cancel(false);
			}
		}
		finally {
			this.lock.unlock();
		}
	}

	/**
	 * Waits until the run in progress has ended, and interrupts it if that takes too long
	 * or the caller is interrupted. To be called after {@link #cancel()}.
	 * @param timeout the maximum time to wait, in nanoseconds
	 */
	long awaitEnd(long timeout) {
		long left = timeout;
		this.lock.lock();
		try {
			while (this.running != null && left > 0) {
				left = this.ended.awaitNanos(left);
			}
			while (this.running != null) {
				this.running.interrupt();
				this.ended.await();
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			if (this.running != null) {
				this.running.interrupt();
			}
			return 0;
		}
		finally {
			this.lock.unlock();
		}
		this.log.handOver();
		return left;
	}

	private Instant now() {
		return this.scheduler.getClock().instant();
	}

}
