package dev.sm.internal.concurrent;

import java.util.Objects;

/**
 * The part of a thread's work that another thread may interrupt. The thread opens and
 * closes the scope itself, and scopes do not nest. No interrupt outlasts the scope, or it
 * would hit the thread's next task. Thread-safe.
 */
public final class InterruptScope implements AutoCloseable {

	private static final ThreadLocal<InterruptScope> CURRENT = new ThreadLocal<>();

	private final Thread thread = Thread.currentThread();

	private boolean requested;

	private boolean delivered;

	/** While this is above 0, an interrupt is held back. */
	private int holds;

	private InterruptScope() {
	}

	public static InterruptScope open() {
		InterruptScope scope = new InterruptScope();
		CURRENT.set(scope);
		return scope;
	}

	/**
	 * Runs work that this thread does for others too. An earlier interrupt, and one that
	 * its scope gets meanwhile, take effect only afterwards.
	 */
	public static void deferDuring(Runnable work) {
		InterruptScope scope = Objects.requireNonNullElseGet(CURRENT.get(), InterruptScope::new);
		scope.addHolds(1);
		boolean interrupted = Thread.interrupted();
		try {
			work.run();
		}
		finally {
			scope.addHolds(-1);
			if (interrupted) {
				Thread.currentThread().interrupt();
			}
		}
	}

	/** Interrupts the thread, but only once, so that it can clean up. */
	public synchronized void interrupt() {
		this.requested = true;
		if (this.holds == 0 && !this.delivered) {
			this.delivered = true;
			this.thread.interrupt();
		}
	}

	public synchronized boolean isInterrupted() {
		return this.requested;
	}

	private synchronized void addHolds(int count) {
		this.holds += count;
		if (this.requested) {
			interrupt();
		}
	}

	@Override
	public void close() {
		addHolds(1);
		CURRENT.remove();
		Thread.interrupted();
	}

}
