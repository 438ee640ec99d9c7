package dev.sm.internal.cache.replication;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.node.NodeExceptionTranslator;
import org.jspecify.annotations.Nullable;

/**
 * Decides which nodes have missed a write. A node that rejects the write has only missed
 * it if another node may have executed it, so its result is held back until that is
 * known. If all nodes reject the write, their values are still valid, and the repair must
 * not delete them. Thread-safe.
 */
final class WriteOutcome {

	private final List<Consumer<PendingWrites.End>> refused = new ArrayList<>();

	private final boolean atomic;

	private int pendingNodes;

	private boolean maybeExecuted;

	/**
	 * Creates the outcome of a write.
	 * @param nodes the number of nodes that receive the write
	 * @param atomic whether a node executes the write completely or not at all
	 */
	WriteOutcome(int nodes, boolean atomic) {
		this.pendingNodes = nodes;
		this.atomic = atomic;
	}

	/**
	 * Records the result of a node.
	 * @param failure the reason of its failure, or {@code null}
	 * @param settle receives the final result of the node
	 */
	void onResult(@Nullable Throwable failure, Consumer<PendingWrites.End> settle) {
		boolean stale = failure != null
				&& NodeExceptionTranslator.outcome(failure) == CacheListener.Outcome.STALE_EPOCH;
		boolean refuses = failure != null && !stale && this.atomic && NodeExceptionTranslator.refused(failure);
		List<Consumer<PendingWrites.End>> decided = new ArrayList<>();
		boolean executedNowhere;
		synchronized (this) {
			this.pendingNodes--;
			this.maybeExecuted |= !stale && !refuses;
			if (refuses) {
				this.refused.add(settle);
			}
			executedNowhere = !this.maybeExecuted;
			if (this.maybeExecuted || this.pendingNodes == 0) {
				decided.addAll(this.refused);
				this.refused.clear();
			}
		}
		if (!refuses) {
			settle.accept((failure == null || stale) ? PendingWrites.End.DONE : PendingWrites.End.MISSED);
		}
		decided.forEach((each) -> each.accept(executedNowhere ? PendingWrites.End.VOID : PendingWrites.End.MISSED));
	}

}
