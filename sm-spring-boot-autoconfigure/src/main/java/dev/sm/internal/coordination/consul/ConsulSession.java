package dev.sm.internal.coordination.consul;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

import dev.sm.coordination.Session;
import org.jspecify.annotations.Nullable;

/**
 * Consul session with the check that it is bound to. Thread-safe.
 *
 * @param check the check, or {@code null} for none
 */
record ConsulSession(ConsulConnection connection, String id, @Nullable String check, Duration ttl) implements Session {

	@Override
	public CompletionStage<Void> renew() {
		return this.connection.submit((calls) -> new ConsulSessions(this.connection).renew(calls, this));
	}

	@Override
	public CompletionStage<Void> close() {
		return this.connection.submit((calls) -> new ConsulSessions(this.connection).close(calls, this));
	}

	@Override
	public String toString() {
		return "session '" + this.id + "'";
	}

}
