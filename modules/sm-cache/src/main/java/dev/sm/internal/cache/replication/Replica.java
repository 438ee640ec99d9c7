package dev.sm.internal.cache.replication;

import dev.sm.internal.cache.node.PoolNode;

/**
 * A node of a replicated pool, or of a pool with a failover pool, as this instance sees
 * it. A node that was down may have missed writes, so it returns in stages. First the
 * keys of those writes are deleted from it. In a replicated pool it then warms up, by
 * receiving copies of the values that are read. Finally it serves reads again.
 * Thread-safe.
 */
public final class Replica {

	/** The number of copied keys that are sampled to decide whether the node is warm. */
	private static final int SAMPLE_SIZE = 64;

	/** The number of sampled keys that a warm node must already have. */
	private static final int WARM_THRESHOLD = 58;

	/** The rank of a serving node. One in this instance's zone has the rank 0 instead. */
	static final int RANK_SERVING = 1;

	/**
	 * The rank of a node that is warming up: its values are valid, but some are absent.
	 */
	static final int RANK_WARMING = 2;

	/** The rank of a node that is catching up on other keys. */
	static final int RANK_CATCHING_UP = 3;

	/** The rank of a node on which a write of one of the keys is in progress. */
	static final int RANK_WRITING = 4;

	/** The rank of a node that has missed a write of one of the keys. */
	static final int RANK_MISSED = 5;

	/** The rank of a node whose circuit breaker is open. */
	static final int RANK_DOWN = 6;

	/** How far a node has recovered. */
	public enum Stage {

		/** The node serves reads and writes. */
		SERVING,

		/** The keys of missed writes are being removed; the node receives writes. */
		CATCHING_UP,

		/** The node receives writes, and copies of the values that are read. */
		WARMING

	}

	private final PoolNode node;

	private final PendingWrites writes;

	private final boolean sameZone;

	private volatile Stage stage;

	/** 0 if no repair is running, 1 if one is, and 2 if another must follow it. */
	private int pendingRepairs;

	private int copies;

	private int present;

	private volatile long warmAtNanos;

	/**
	 * @param writes the pending and missed writes of the node
	 * @param sameZone whether the node is in the same zone as this instance
	 */
	public Replica(PoolNode node, PendingWrites writes, boolean sameZone) {
		this.node = node;
		this.writes = writes;
		this.sameZone = sameZone;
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

	public Stage updateAndGetStage(long nowNanos) {
		updateAndCheckWarming(nowNanos);
		return this.stage;
	}

	/**
	 * Returns how suitable the node is for a read of these keys. Lower is better.
	 */
	int rank(Iterable<byte[]> keys) {
		if (this.node.bulkhead().open()) {
			return RANK_DOWN;
		}
		PendingWrites.State worst = PendingWrites.State.KNOWN;
		for (byte[] key : keys) {
			PendingWrites.State state = this.writes.state(key);
			worst = (state.compareTo(worst) > 0) ? state : worst;
		}
		return switch (worst) {
			case MISSED -> RANK_MISSED;
			case WRITING -> RANK_WRITING;
			case KNOWN -> switch (this.stage) {
				case CATCHING_UP -> RANK_CATCHING_UP;
				case WARMING -> RANK_WARMING;
				case SERVING -> this.sameZone ? 0 : RANK_SERVING;
			};
		};
	}

	/**
	 * Called when the node did not respond: its values may be outdated until it has
	 * caught up.
	 */
	public synchronized void onNodeDown() {
		this.stage = Stage.CATCHING_UP;
	}

	/**
	 * Requests a repair. Returns true if the caller must start it, and false if it will
	 * follow the one that is running.
	 */
	synchronized boolean requestRepair() {
		this.pendingRepairs = Math.min(this.pendingRepairs + 1, 2);
		return this.pendingRepairs == 1;
	}

	/** Ends the running repair. Returns true if the caller must start another. */
	synchronized boolean endRepair() {
		this.pendingRepairs--;
		return this.pendingRepairs > 0;
	}

	/**
	 * Called when the keys of all missed writes are removed.
	 * @param warmAtNanos when the node serves reads at the latest
	 */
	synchronized void onCaughtUp(long warmAtNanos) {
		if (this.stage == Stage.CATCHING_UP) {
			this.copies = 0;
			this.present = 0;
			this.warmAtNanos = warmAtNanos;
			this.stage = Stage.WARMING;
		}
	}

	/**
	 * Records whether the node lacked a key that was to be copied to it. The warm-up ends
	 * early once the node already has about nine in ten of them.
	 */
	synchronized void recordCopy(boolean absent) {
		this.copies++;
		if (!absent) {
			this.present++;
		}
		if (this.copies == SAMPLE_SIZE) {
			if (this.stage == Stage.WARMING && this.present >= WARM_THRESHOLD) {
				this.stage = Stage.SERVING;
			}
			this.copies = 0;
			this.present = 0;
		}
	}

	/** Whether the node is warming up. Ends the warm-up if its time is over. */
	boolean updateAndCheckWarming(long nowNanos) {
		if (this.stage == Stage.WARMING && nowNanos - this.warmAtNanos >= 0) {
			synchronized (this) {
				if (this.stage == Stage.WARMING) {
					this.stage = Stage.SERVING;
				}
			}
		}
		return this.stage == Stage.WARMING;
	}

}
