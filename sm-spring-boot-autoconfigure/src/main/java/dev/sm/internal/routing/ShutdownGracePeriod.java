package dev.sm.internal.routing;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.ownership.lifecycle.ShutdownPhases;
import dev.sm.internal.ownership.lifecycle.UnpausedLifecycle;

import org.springframework.core.env.Environment;

/**
 * Grace period at the end of a graceful shutdown, in which late requests are still
 * forwarded after the handoff of all shards. It ends early when no request has arrived
 * for a while. If a connection closes while a client sends a request, the client cannot
 * know whether it has arrived.
 */
public final class ShutdownGracePeriod extends UnpausedLifecycle {

	/** The time without a request after which the grace period ends. */
	private static final Duration QUIET = Duration.ofSeconds(1);

	private final Duration bound;

	private final Runnable atStart;

	private final Runnable atEnd;

	private volatile long lastRequest = System.nanoTime() - QUIET.toNanos();

	/**
	 * Creates a grace period.
	 * @param bound its maximum length, if the timeout of the phase allows it
	 * @param environment the environment
	 * @param atStart called when the application starts, also after a stop
	 * @param atEnd called at its end, before the web server waits for its last requests
	 */
	public ShutdownGracePeriod(Duration bound, Environment environment, Runnable atStart, Runnable atEnd) {
		this.atStart = atStart;
		this.atEnd = atEnd;
		Duration budget = ShutdownPhases.budget(environment);
		this.bound = (bound.compareTo(budget) < 0) ? bound : budget;
	}

	/** The maximum length. */
	Duration bound() {
		return this.bound;
	}

	/** Notes that a request has arrived. */
	public void requested() {
		this.lastRequest = System.nanoTime();
	}

	@Override
	public void start() {
		super.start();
		this.atStart.run();
	}

	@Override
	public void stop(Runnable callback) {
		stop();
		await(System.nanoTime() + this.bound.toNanos(), callback);
	}

	private void await(long deadline, Runnable callback) {
		long now = System.nanoTime();
		long left = Math.min(deadline - now, this.lastRequest + QUIET.toNanos() - now);
		if (left <= 0) {
			try {
				this.atEnd.run();
			}
			finally {
				callback.run();
			}
			return;
		}
		CompletableFuture.delayedExecutor(left, TimeUnit.NANOSECONDS, Runnable::run)
			.execute(() -> await(deadline, callback));
	}

	@Override
	public int getPhase() {
		return ShutdownPhases.GRACE_PERIOD;
	}

}
