package dev.sm.internal.coordination;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

import dev.sm.coordination.Session;

/**
 * A session as its holder sees it, in any of sm's stores. Thread-safe.
 */
public final class StoreSession implements Session {

	private final String id;

	/** The TTL that the store has granted. */
	private final Duration ttl;

	/** Sends one renewal to the store. */
	private final Supplier<CompletionStage<Void>> renewal;

	public StoreSession(String id, Duration ttl, Supplier<CompletionStage<Void>> renewal) {
		this.id = id;
		this.ttl = ttl;
		this.renewal = renewal;
	}

	@Override
	public String id() {
		return this.id;
	}

	@Override
	public Duration ttl() {
		return this.ttl;
	}

	@Override
	public CompletionStage<Void> renew() {
		return this.renewal.get();
	}

}
