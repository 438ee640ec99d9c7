package dev.sm.internal.coordination.raft;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

import dev.sm.coordination.Session;
import dev.sm.internal.concurrent.Futures;

/**
 * Handle of a session for its holder.
 */
record RaftSessionHandle(RaftCoordinationStore store, String id, Duration ttl) implements Session {

	@Override
	@SuppressWarnings("NullAway") // the only value of Void
	public CompletionStage<Void> renew() {
		return Futures.map(this.store.write("renew", new Command.Renew(this.id)), (outcome) -> null);
	}

	@Override
	@SuppressWarnings("NullAway") // the only value of Void
	public CompletionStage<Void> close() {
		return Futures.map(this.store.write("close", new Command.Close(this.id)), (outcome) -> null);
	}

	@Override
	public String toString() {
		return "session '" + this.id + "'";
	}

}
