package dev.sm.internal.cache.replication;

import org.jspecify.annotations.Nullable;

/**
 * State machine that decides when a write to all nodes is acknowledged or has failed.
 * Passive and not thread-safe: it receives the result of each node, and counts successes
 * and failures.
 *
 * @param <R> the type of a node's response
 */
final class WriteQuorum<R> {

	/** State of the write. */
	enum State {

		/** The write is in progress. */
		OPEN,

		/** Enough nodes have executed it. */
		DONE,

		/** Too many nodes have failed, or one has seen a newer owner. */
		FAILED

	}

	private final int nodes;

	private final int needed;

	private int done;

	private int failed;

	private State state = State.OPEN;

	private @Nullable R response;

	private @Nullable Throwable failure;

	WriteQuorum(int nodes, int needed) {
		this.nodes = nodes;
		this.needed = needed;
	}

	/** Records the success of a node. */
	void onResponse(R given) {
		this.response = larger(this.response, given);
		if (++this.done >= this.needed && this.state == State.OPEN) {
			this.state = State.DONE;
		}
	}

	/**
	 * Records the failure of a node.
	 * @param fatal whether the write fails even if all other nodes succeed
	 */
	void failed(Throwable cause, boolean fatal) {
		this.failed++;
		if (this.state == State.OPEN && (fatal || this.nodes - this.failed < this.needed)) {
			this.state = State.FAILED;
			this.failure = cause;
		}
	}

	State state() {
		return this.state;
	}

	/**
	 * Returns the largest response of all nodes: true rather than false, more rather than
	 * fewer.
	 */
	@Nullable R response() {
		return this.response;
	}

	@Nullable Throwable failure() {
		return this.failure;
	}

	private static <R> R larger(@Nullable R one, R other) {
		if (one instanceof Boolean truth) {
			return truth ? one : other;
		}
		return (one instanceof Long first && other instanceof Long second && first > second) ? one : other;
	}

}
