package dev.sm.internal.ownership.participant;

import java.time.Duration;

import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.internal.ownership.LoadTrackingSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.manager.DropTimeoutPolicy;

/**
 * Settings for timeouts, retries and quarantines of a shard's handler. All times are in
 * nanoseconds.
 *
 * @param timeout how long a call may take before it is interrupted
 * @param onDropTimeout the policy for a drop that takes longer
 * @param retryDelay the delay before a failed add is retried; doubles each time
 * @param attempts how often an add is tried before the shard is quarantined
 * @param quarantine how long another participant should own a shard that failed here;
 * doubles each time until it succeeds
 */
record HandlerRetrySettings(long timeout, DropTimeoutPolicy onDropTimeout, long retryDelay, long maxRetryDelay,
		int attempts, long quarantine, long maxQuarantine, LoadTrackingSettings loads) {

	static HandlerRetrySettings of(ServiceSettings settings) {
		return new HandlerRetrySettings(settings.handlerTimeout().toNanos(), settings.onDropTimeout(),
				Duration.ofMillis(250).toNanos(), Duration.ofSeconds(10).toNanos(), 4, Duration.ofSeconds(60).toNanos(),
				Duration.ofHours(1).toNanos(), settings.loads());
	}

	long quarantine(int failures) {
		return ExponentialBackoff.delay(this.quarantine, this.maxQuarantine, failures - 1);
	}

	long retryDelay(int failures) {
		return ExponentialBackoff.delay(this.retryDelay, this.maxRetryDelay, failures - 1);
	}

}
