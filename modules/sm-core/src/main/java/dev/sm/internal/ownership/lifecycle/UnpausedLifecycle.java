package dev.sm.internal.ownership.lifecycle;

import org.springframework.context.SmartLifecycle;

/**
 * Base class for lifecycle beans that start and stop with the context, and continue while
 * it is paused.
 */
public abstract class UnpausedLifecycle implements SmartLifecycle {

	private volatile State state = State.NEW;

	@Override
	public void start() {
		this.state = State.RUNNING;
	}

	@Override
	public void stop() {
		this.state = State.STOPPED;
	}

	@Override
	public final boolean isRunning() {
		return this.state == State.RUNNING;
	}

	/**
	 * Whether the bean has been stopped. Unlike {@code !isRunning()}, this is false
	 * before the first start, when the web server may already accept requests.
	 */
	protected final boolean isStopped() {
		return this.state == State.STOPPED;
	}

	@Override
	public final boolean isPauseable() {
		return false;
	}

	private enum State {

		NEW, RUNNING, STOPPED

	}

}
