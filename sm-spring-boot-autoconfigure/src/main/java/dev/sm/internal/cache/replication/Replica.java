package dev.sm.internal.cache.replication;

import dev.sm.internal.cache.node.PoolNode;

/**
 * Node of a replicated pool, with its state in this instance. A node that did not respond
 * may have missed writes. After its recovery, the keys of these writes are removed first.
 * Then the node is filled, and finally it serves reads again. Thread-safe.
 */
public final class Replica {

	/** The number of copied keys that are sampled to decide whether the node is warm. */
	private static final int SAMPLE = 64;

	/** The number of sampled keys that a warm node must already have. */
	private static final int WARM = 58;

	/** The maximum distance of a serving node whose state of a key is known. */
	static final int GOOD = 1;

	/**
	 * The maximum distance of a node whose keys are valid, although some may be missing.
	 */
	static final int FILLED = 2;

	/** The distance of a node with a write of a key in progress. */
	static final int WRITTEN = 4;

	/** The distance of a node that has missed a write of a key. */
	static final int MISSED = 5;

	/** The distance of a node whose circuit breaker is open. */
	static final int AWAY = 6;

	/** Stage of a node. */
	public enum Stage {

		/** The node serves reads and writes. */
		SERVING,

		/** The keys of missed writes are being removed; the node receives writes. */
		CATCHING_UP,

		/** The node is being filled; it receives writes. */
		WARMING

	}

	private final PoolNode node;

	private final PendingWrites writes;

	private final boolean near;

	private volatile Stage stage;

	private boolean busy;

	private int copies;

	private int present;

	private volatile long warmAt;

	/**
	 * @param writes the pending and missed writes of the node
	 * @param near whether the node is in the same zone as this instance
	 */
	public Replica(PoolNode node, PendingWrites writes, boolean near) {
		this.node = node;
		this.writes = writes;
		this.near = near;
		this.stage = (writes.missed() > 0 || writes.overflowed()) ? Stage.CATCHING_UP : Stage.SERVING;
	}

	public PoolNode node() {
		return this.node;
	}

	public PendingWrites writes() {
		return this.writes;
	}

	public Stage stage() {
		return this.stage;
	}

	public Stage stage(long now) {
		filling(now);
		return this.stage;
	}

	/**
	 * Returns how suitable the node is for a read of keys; lower is better.
	 * @return 0 (same zone) or 1; 2 while it is filled; 3 while it catches up with other
	 * keys; 4 while one of these keys is written; 5 if it has missed a write of one; 6
	 * while its circuit breaker is open
	 */
	int distance(Iterable<byte[]> keys) {
		if (this.node.bulkhead().open()) {
			return AWAY;
		}
		PendingWrites.State worst = PendingWrites.State.KNOWN;
		for (byte[] key : keys) {
			PendingWrites.State state = this.writes.state(key);
			worst = (state.compareTo(worst) > 0) ? state : worst;
		}
		return switch (worst) {
			case MISSED -> MISSED;
			case WRITTEN -> WRITTEN;
			case KNOWN -> (this.stage == Stage.CATCHING_UP) ? WRITTEN - 1
					: (this.stage == Stage.WARMING) ? FILLED : this.near ? 0 : GOOD;
		};
	}

	/**
	 * Called when the node did not respond: its values may be outdated until it has
	 * caught up.
	 */
	public synchronized void away() {
		this.stage = Stage.CATCHING_UP;
	}

	/** Whether to start catching up; returns {@code false} if that is in progress. */
	synchronized boolean begin() {
		boolean first = !this.busy;
		this.busy = true;
		return first;
	}

	/** Called when catching up has stopped for now. */
	synchronized void pause() {
		this.busy = false;
	}

	/**
	 * Called when the keys of all missed writes are removed.
	 * @param until when the node serves reads at the latest
	 */
	synchronized void caughtUp(long until) {
		this.busy = false;
		if (this.stage == Stage.CATCHING_UP) {
			this.copies = 0;
			this.present = 0;
			this.warmAt = until;
			this.stage = Stage.WARMING;
		}
	}

	/** Called when a key was copied to the node, or was already there. */
	synchronized void copied(boolean absent) {
		this.copies++;
		this.present += absent ? 0 : 1;
		if (this.copies == SAMPLE) {
			if (this.stage == Stage.WARMING && this.present >= WARM) {
				this.stage = Stage.SERVING;
			}
			this.copies = 0;
			this.present = 0;
		}
	}

	/** Whether the node is being filled. Ends that stage when its time is over. */
	boolean filling(long now) {
		if (this.stage == Stage.WARMING && now - this.warmAt >= 0) {
			synchronized (this) {
				this.stage = (this.stage == Stage.WARMING) ? Stage.SERVING : this.stage;
			}
		}
		return this.stage == Stage.WARMING;
	}

}
