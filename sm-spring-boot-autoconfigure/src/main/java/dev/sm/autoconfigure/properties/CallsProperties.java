package dev.sm.autoconfigure.properties;

import java.time.Duration;

import dev.sm.internal.operations.diagnostics.PropertyChecks;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Calls of methods that have a key.
 *
 * @param port Port on which other instances call this one and notice its crash, or 0 for
 * any. By default 7600, or the next one that is free. -1 closes it, which keyed methods
 * do not allow.
 * @param address Host and port at which other instances reach that port. By default the
 * port itself, at the host of "sm.participant.address" or "server.address", or else at
 * any address of this machine.
 * @param timeout Maximum time of a call, including the wait for an owner.
 * @param concurrency Maximum number of calls from this instance that are under way to one
 * owner. Further calls wait while that owner keeps answering, and fail if it does not.
 */
public record CallsProperties(@Nullable Integer port, @Nullable String address, @DefaultValue("30s") Duration timeout,
		@DefaultValue("64") int concurrency) {

	public CallsProperties {
		PropertyChecks.between("sm.calls.port", port, -1, 65535);
		PropertyChecks.require(address == null || address.matches("(\\[[\\p{XDigit}:.]+]|[\\w.-]+):[1-9]\\d{0,4}|"),
				"sm.calls.address", address, "a host and a port, such as '10.0.0.1:7600' or '[fd00::1]:7600'");
		PropertyChecks.positive("sm.calls.timeout", timeout);
		PropertyChecks.between("sm.calls.concurrency", concurrency, 1, 10_000);
	}

}
