package dev.sm.testkit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import dev.sm.internal.concurrent.BackgroundScheduler;

/** A scheduler whose tasks a test can wait for, and hold back. Thread-safe. */
final class PausableScheduler implements BackgroundScheduler {

	private final BackgroundScheduler delegate;

	private final List<Runnable> heldBack = new ArrayList<>();

	private boolean paused;

	private int running;

	PausableScheduler(BackgroundScheduler delegate) {
		this.delegate = delegate;
	}

	@Override
	public long nanoTime() {
		return this.delegate.nanoTime();
	}

	@Override
	public void repeat(Duration interval, Runnable task) {
		this.delegate.repeat(interval, task);
	}

	@Override
	public void later(long nanos, Runnable task) {
		this.delegate.later(nanos, task);
	}

	@Override
	public synchronized void execute(Runnable task) {
		if (this.paused) {
			this.heldBack.add(task);
			return;
		}
		this.running++;
		this.delegate.execute(() -> {
			try {
				task.run();
			}
			finally {
				taskEnded();
			}
		});
	}

	private synchronized void taskEnded() {
		this.running--;
		notifyAll();
	}

	synchronized void pause() {
		this.paused = true;
	}

	synchronized void resume() {
		this.paused = false;
		this.heldBack.forEach(this::execute);
		this.heldBack.clear();
	}

	/**
	 * Waits until no task runs and a condition holds, and returns false if that takes too
	 * long.
	 */
	synchronized boolean awaitIdle(BooleanSupplier condition, Duration timeout) {
		long deadlineNanos = nanoTime() + timeout.toNanos();
		try {
			while (this.running > 0 || !condition.getAsBoolean()) {
				if (nanoTime() >= deadlineNanos) {
					return false;
				}
				TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - nanoTime());
			}
			return true;
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return false;
		}
	}

}
