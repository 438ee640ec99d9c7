package dev.sm.internal.ownership.controller;

import java.util.Map;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many planned handoffs run concurrently, so that a rebalance interrupts only
 * some of the shards at a time. Shards that have no owner are assigned regardless of this
 * limit.
 */
final class MoveBudget {

	private static final int MIN_DEFAULT = 8;

	/** By default, one in so many shards of a small service moves at a time. */
	private static final int SHARDS_PER_MOVE = 8;

	/** Caps the default, because each round looks at all handoffs in progress. */
	private static final int MAX_DEFAULT = 20_000;

	/**
	 * Above this number of shards, half of them may move concurrently by default. The
	 * participants then limit their handler calls themselves.
	 */
	private static final int LARGE_SERVICE_SHARDS = 2000;

	private final ServiceState state;

	private final @Nullable Integer configured;

	private final BiPredicate<String, String> released;

	private int left;

	/**
	 * Creates a budget that has no room until the first {@link #recount}.
	 * @param configured the limit, or {@code null} for one that grows with the shards
	 * @param released whether a participant no longer holds a shard
	 */
	MoveBudget(ServiceState state, @Nullable Integer configured, BiPredicate<String, String> released) {
		this.state = state;
		this.configured = configured;
		this.released = released;
	}

	/**
	 * Resets the budget to the limit, minus the handoffs in progress.
	 * @param started the shards whose handoff has started
	 * @param shards the number of all shards, fixed and added
	 */
	void recount(Stream<String> started, int shards) {
		int byDefault = (shards > LARGE_SERVICE_SHARDS) ? Math.min(MAX_DEFAULT, shards / 2)
				: Math.max(MIN_DEFAULT, shards / SHARDS_PER_MOVE);
		this.left = (this.configured != null) ? this.configured : byDefault;
		use((int) started.filter(this::isMoving).count());
	}

	boolean hasRoom() {
		return this.left > 0;
	}

	void use(int handoffs) {
		this.left -= handoffs;
	}

	/** Whether a shard's handoff has begun, and its old owner may still hold it. */
	private boolean isMoving(String shard) {
		boolean held = false;
		boolean begun = false;
		for (Map.Entry<String, Item> entry : this.state.index().items(shard).entrySet()) {
			Item item = entry.getValue();
			held |= item.owns() && !this.released.test(entry.getKey(), shard);
			begun |= item.mark() == Mark.DROP
					|| (item.prepares() && this.state.currentAssignment(entry.getKey()) != null);
		}
		return held && begun;
	}

}
