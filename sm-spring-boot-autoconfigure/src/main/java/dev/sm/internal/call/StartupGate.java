package dev.sm.internal.call;

import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Keeps calls away from an application that is still starting, whose runners may not have
 * prepared what its keyed methods need. Thread-safe.
 * <p>
 * Such an instance owns shards only while no ready one can take them. Its own calls must
 * work then. So must those of another instance that starts at the same time, or the
 * runners of both would wait for each other. But these wait until this instance has made
 * a call too, which shows that its runners have come as far.
 */
final class StartupGate {

	/** The header that marks the calls of an instance that is starting. */
	private static final String HEADER = "starting";

	private final BooleanSupplier starting;

	private volatile boolean hasCalled;

	StartupGate(BooleanSupplier starting) {
		this.starting = starting;
	}

	/** Adds to the headers of a call that this instance makes. */
	void mark(Map<String, String> headers) {
		if (this.starting.getAsBoolean()) {
			this.hasCalled = true;
			headers.put(HEADER, "true");
		}
	}

	boolean admits(Request request) {
		return !this.starting.getAsBoolean() || (this.hasCalled && request.headers().containsKey(HEADER));
	}

}
