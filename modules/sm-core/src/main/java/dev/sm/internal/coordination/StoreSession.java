package dev.sm.internal.coordination;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

import dev.sm.coordination.Session;

/**
 * A session as its holder sees it, in any of sm's stores. Thread-safe.
 *
 * @param ttl the TTL that the store has granted
 * @param renewal sends one renewal to the store
 */
public record StoreSession(String id, Duration ttl, Supplier<CompletionStage<Void>> renewal) implements Session {

	@Override
	public CompletionStage<Void> renew() {
		return this.renewal.get();
	}

}
