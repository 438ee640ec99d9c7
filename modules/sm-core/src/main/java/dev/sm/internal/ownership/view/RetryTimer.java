package dev.sm.internal.ownership.view;

import java.time.Duration;

import dev.sm.internal.concurrent.ExponentialBackoff;

/**
 * Tells a state machine when to retry a failed request to the store. The delay grows
 * exponentially from 100 ms to 1 s. A longer delay would leave shards without an owner
 * although the store is back from an outage.
 */
public final class RetryTimer {

	private static final Duration INITIAL_DELAY = Duration.ofMillis(100);

	private static final Duration MAX_DELAY = Duration.ofSeconds(1);

	private int failures;

	private long retryAtNanos;

	public void failed(long nowNanos) {
		this.retryAtNanos = nowNanos
				+ ExponentialBackoff.delay(INITIAL_DELAY.toNanos(), MAX_DELAY.toNanos(), this.failures);
		this.failures++;
	}

	public void succeeded() {
		this.failures = 0;
	}

	public boolean waiting(long nowNanos) {
		return this.failures > 0 && nowNanos - this.retryAtNanos < 0;
	}

	public void wake(NextDeadline wakeUp, long nowNanos) {
		if (waiting(nowNanos)) {
			wakeUp.at(this.retryAtNanos);
		}
	}

}
