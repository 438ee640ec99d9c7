package dev.sm.internal.cache.replication;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.node.Failures;
import org.jspecify.annotations.Nullable;

/**
 * Outcome of one write on all nodes. A node that rejects the write has only missed it if
 * another node may have executed it. If all nodes reject it, nothing was written, and
 * their values are valid. Thread-safe.
 */
final class WriteOutcome {

	private final List<Consumer<PendingWrites.End>> refused = new ArrayList<>();

	private final boolean whole;

	private int open;

	private boolean made;

	/**
	 * Creates the outcome of a write.
	 * @param nodes the number of nodes that receive the write
	 * @param whole whether a node executes the write completely or not at all
	 */
	WriteOutcome(int nodes, boolean whole) {
		this.open = nodes;
		this.whole = whole;
	}

	/**
	 * Records the result of a node.
	 * @param failure the reason of its failure, or {@code null}
	 * @param settle receives the final result of the node
	 */
	void ended(@Nullable Throwable failure, Consumer<PendingWrites.End> settle) {
		boolean stale = failure != null && Failures.outcome(failure) == CacheListener.Outcome.STALE_EPOCH;
		boolean refuses = failure != null && !stale && this.whole && Failures.refused(failure);
		List<Consumer<PendingWrites.End>> known = new ArrayList<>();
		boolean nothing;
		synchronized (this) {
			this.open--;
			this.made |= !stale && !refuses;
			if (refuses) {
				this.refused.add(settle);
			}
			nothing = !this.made;
			if (this.made || this.open == 0) {
				known.addAll(this.refused);
				this.refused.clear();
			}
		}
		if (!refuses) {
			settle.accept((failure == null || stale) ? PendingWrites.End.DONE : PendingWrites.End.MISSED);
		}
		known.forEach((each) -> each.accept(nothing ? PendingWrites.End.VOID : PendingWrites.End.MISSED));
	}

}
