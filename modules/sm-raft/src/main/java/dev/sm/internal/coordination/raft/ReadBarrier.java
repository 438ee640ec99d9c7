package dev.sm.internal.coordination.raft;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * Barrier for linearizable reads. It commits one more log entry: a replica that has
 * applied it has everything that was committed before. Callers that arrive while an entry
 * is in progress share the next one. Thread-safe.
 * <p>
 * A read request to the leader would need no entry. But Ratis' leader responds without
 * contacting a majority if nothing was committed since the last confirmation. So a
 * partitioned leader that does not know its successor returns stale values.
 */
final class ReadBarrier {

	private final Supplier<CompletableFuture<CommandResult>> commitEntry;

	private @Nullable CompletableFuture<Long> next;

	private boolean inFlight;

	private volatile String unavailableReason = "an earlier read got no response";

	/**
	 * Creates a barrier.
	 * @param commitEntry commits an entry and returns its log index
	 */
	ReadBarrier(Supplier<CompletableFuture<CommandResult>> commitEntry) {
		this.commitEntry = commitEntry;
	}

	/**
	 * Commits an entry.
	 * @return the index of the entry, which was committed after the start of this call
	 */
	CompletableFuture<Long> pass() {
		CompletableFuture<Long> passing;
		synchronized (this) {
			if (this.next == null) {
				this.next = new CompletableFuture<>();
			}
			passing = this.next;
			if (this.inFlight) {
				return passing;
			}
			this.inFlight = true;
		}
		begin();
		return passing;
	}

	private void begin() {
		CompletableFuture<Long> passing;
		synchronized (this) {
			passing = this.next;
			this.next = null;
			this.inFlight = (passing != null);
		}
		if (passing != null) {
			this.commitEntry.get().whenComplete((outcome, failure) -> {
				if (failure != null) {
					this.unavailableReason = RaftCall.explain(failure);
					passing.completeExceptionally(failure);
				}
				else {
					passing.complete(outcome.revision());
				}
				begin();
			});
		}
	}

	/** Why the last attempt failed. */
	String unavailableReason() {
		return this.unavailableReason;
	}

}
