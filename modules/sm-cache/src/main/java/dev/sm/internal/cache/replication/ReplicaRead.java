package dev.sm.internal.cache.replication;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * Decides which replicas one read asks. It asks one node first, and another one if that
 * fails or is slow. If a node lacks a key, all other preferred nodes are asked. The less
 * suitable nodes are a reserve, and are asked one by one if the result is still open.
 * <p>
 * This state machine does no I/O. {@link ReplicaGet} passes it events, and gets back the
 * nodes to ask next, as positions in the order of preference. Not thread-safe.
 */
final class ReplicaRead {

	private final int preferredNodes;

	private final int allNodes;

	private final int missesNeeded;

	private final boolean askOthers;

	private final byte[] @Nullable [] found;

	private final int[] misses;

	private final List<Miss> missed = new ArrayList<>();

	private int asked;

	private int inFlight;

	private boolean askedAllPreferred;

	private boolean responded;

	private boolean late;

	/**
	 * Creates a read that has asked no node yet.
	 * @param preferredNodes the number of preferred nodes, at least 1
	 * @param reserve the number of less suitable nodes that follow them
	 * @param missesNeeded the number of nodes that must lack a key before it counts as
	 * absent
	 * @param askOthers whether other nodes are asked for a key that one node lacks
	 */
	ReplicaRead(int preferredNodes, int reserve, int keys, int missesNeeded, boolean askOthers) {
		this.preferredNodes = preferredNodes;
		this.allNodes = preferredNodes + reserve;
		this.missesNeeded = missesNeeded;
		this.askOthers = askOthers;
		this.found = new byte[keys][];
		this.misses = new int[keys];
	}

	List<Integer> start() {
		return askNext();
	}

	/** Returns the positions of the keys that no node has returned yet. */
	int[] missing() {
		int[] missing = new int[this.found.length];
		int count = 0;
		for (int i = 0; i < this.found.length; i++) {
			if (this.found[i] == null) {
				missing[count++] = i;
			}
		}
		return Arrays.copyOf(missing, count);
	}

	/**
	 * Called when a node has responded.
	 * @param keys the keys that were requested from it
	 * @param values their values, or {@code null} for those that it lacks
	 * @return the nodes to read from as well
	 */
	List<Integer> onResponse(int node, int[] keys, List<byte @Nullable []> values) {
		this.inFlight--;
		this.responded = true;
		boolean complete = true;
		for (int i = 0; i < keys.length; i++) {
			int key = keys[i];
			byte[] value = values.get(i);
			if (value == null) {
				this.misses[key]++;
				this.missed.add(new Miss(node, key));
			}
			else if (this.found[key] == null) {
				this.found[key] = value;
			}
			complete &= this.found[key] != null;
		}
		return (complete || !this.askOthers) ? List.of() : orAskReserve(askAllPreferred());
	}

	private List<Integer> askAllPreferred() {
		this.askedAllPreferred = true;
		List<Integer> ask = new ArrayList<>();
		while (this.asked < this.preferredNodes) {
			ask.addAll(askNext());
		}
		return ask;
	}

	/**
	 * Called when a node has failed in a way that another one may not.
	 * @return the nodes to read from instead
	 */
	List<Integer> onFailure() {
		this.inFlight--;
		return orAskReserve((this.asked < this.preferredNodes && !done()) ? askNext() : List.of());
	}

	/**
	 * Returns the given nodes, or the next reserve node if all others have answered or
	 * failed without deciding the read.
	 */
	private List<Integer> orAskReserve(List<Integer> next) {
		boolean stuck = next.isEmpty() && this.inFlight == 0 && this.asked >= this.preferredNodes && !isDecided();
		return (stuck && this.asked < this.allNodes) ? askNext() : next;
	}

	/**
	 * Called when the read takes longer than usual, and should be hedged.
	 * @return the nodes to read from as well
	 */
	List<Integer> onSlow() {
		return canHedge() ? askNext() : List.of();
	}

	/**
	 * Called when the nodes are so late that they count as failed.
	 * @return the nodes to read from as well
	 */
	List<Integer> onLate() {
		this.late = true;
		return (!done() && this.asked < this.allNodes) ? askNext() : List.of();
	}

	/** Whether another node can be read to reduce latency. */
	boolean canHedge() {
		return !done() && !this.askedAllPreferred && this.asked < this.preferredNodes;
	}

	private List<Integer> askNext() {
		this.inFlight++;
		return List.of(this.asked++);
	}

	/** Whether no further responses are needed. */
	boolean done() {
		if (this.responded && !this.askOthers) {
			return true;
		}
		if (missing().length == 0) {
			return true;
		}
		boolean exhausted = this.inFlight == 0 && this.asked >= this.preferredNodes;
		if (exhausted && this.asked == this.allNodes) {
			return true;
		}
		return (exhausted || this.late) && isDecided();
	}

	/** Whether every key was found, or is missing on enough nodes. */
	boolean isDecided() {
		if (this.responded && !this.askOthers) {
			return true;
		}
		for (int key : missing()) {
			if (this.misses[key] < this.missesNeeded) {
				return false;
			}
		}
		return true;
	}

	List<byte @Nullable []> values() {
		return Arrays.asList(this.found.clone());
	}

	/** Returns the keys that a node lacks and another one has. */
	List<Miss> repairs() {
		return this.missed.stream().filter((miss) -> this.found[miss.key()] != null).toList();
	}

	/** Key that a node lacks. */
	record Miss(int node, int key) {

	}

}
