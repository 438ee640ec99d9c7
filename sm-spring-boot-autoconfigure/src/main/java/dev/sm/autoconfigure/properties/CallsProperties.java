package dev.sm.autoconfigure.properties;

import java.time.Duration;

import dev.sm.internal.operations.diagnostics.PropertyChecks;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Calls of methods that have a key.
 *
 * @param timeout Maximum time of a call, including the wait for an owner.
 * @param concurrency Maximum number of calls from this instance that are under way to one
 * owner. Further calls wait while that owner keeps answering, and fail if it does not.
 */
public record CallsProperties(@DefaultValue("30s") Duration timeout, @DefaultValue("64") int concurrency) {

	public CallsProperties {
		PropertyChecks.positive("sm.calls.timeout", timeout);
		PropertyChecks.between("sm.calls.concurrency", concurrency, 1, 10_000);
	}

}
