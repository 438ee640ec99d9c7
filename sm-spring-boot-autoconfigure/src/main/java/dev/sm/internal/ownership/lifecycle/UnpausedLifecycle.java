package dev.sm.internal.ownership.lifecycle;

import org.springframework.context.SmartLifecycle;

/**
 * Base class for lifecycle beans that start and stop with the context, and continue while
 * it is paused.
 */
public abstract class UnpausedLifecycle implements SmartLifecycle {

	private volatile boolean running;

	@Override
	public void start() {
		this.running = true;
	}

	@Override
	public void stop() {
		this.running = false;
	}

	@Override
	public final boolean isRunning() {
		return this.running;
	}

	@Override
	public final boolean isPauseable() {
		return false;
	}

}
