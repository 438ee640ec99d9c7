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

	private final Supplier<CompletableFuture<CommandResult>> decide;

	private @Nullable CompletableFuture<Long> next;

	private boolean underWay;

	private volatile String obstacle = "an earlier read got no response";

	/**
	 * Creates a barrier.
	 * @param decide commits an entry and returns its log index
	 */
	ReadBarrier(Supplier<CompletableFuture<CommandResult>> decide) {
		this.decide = decide;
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
			if (this.underWay) {
				return passing;
			}
			this.underWay = true;
		}
		begin();
		return passing;
	}

	private void begin() {
		CompletableFuture<Long> passing;
		synchronized (this) {
			passing = this.next;
			this.next = null;
			this.underWay = (passing != null);
		}
		if (passing != null) {
			this.decide.get().whenComplete((outcome, failure) -> {
				if (failure != null) {
					this.obstacle = RaftCall.explain(failure);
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
	String obstacle() {
		return this.obstacle;
	}

}
