package dev.sm.internal.coordination;

import java.time.Duration;

import dev.sm.internal.coordination.polling.PollingBackend;

/** A deadline that never comes closer. */
public record FixedDeadline(Duration left, boolean allowsRetries) implements PollingBackend.Deadline {

	public static final FixedDeadline DISTANT = new FixedDeadline(Duration.ofMinutes(1), false);

	@Override
	public boolean backOff() {
		return this.allowsRetries;
	}

}
