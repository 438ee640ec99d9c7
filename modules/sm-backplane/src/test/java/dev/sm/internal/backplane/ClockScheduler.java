package dev.sm.internal.backplane;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

import dev.sm.internal.concurrent.BackgroundScheduler;

/** Real threads with the clock of a test, for tasks that block on other instances. */
public final class ClockScheduler implements BackgroundScheduler {

	/** Replaces the interval of each periodic task, for which a test would wait. */
	private static final Duration TICK = Duration.ofMillis(5);

	private final List<Runnable> periodicTasks = new CopyOnWriteArrayList<>();

	private final BackgroundScheduler threads;

	private final LongSupplier clock;

	public ClockScheduler(BackgroundScheduler threads, LongSupplier clock) {
		this.threads = threads;
		this.clock = clock;
	}

	public void runPeriodicTasks() {
		this.periodicTasks.forEach(Runnable::run);
	}

	@Override
	public long nanoTime() {
		return this.clock.getAsLong();
	}

	@Override
	public void repeat(Duration interval, Runnable task) {
		this.periodicTasks.add(task);
		this.threads.repeat(TICK, task);
	}

	@Override
	public void later(long nanos, Runnable task) {
		this.threads.later(nanos, task);
	}

	@Override
	public void execute(Runnable task) {
		this.threads.execute(task);
	}

}
