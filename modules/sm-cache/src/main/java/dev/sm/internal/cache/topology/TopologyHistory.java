package dev.sm.internal.cache.topology;

import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.cache.node.PoolNode;

/**
 * The current topology of a pool, and the earlier ones that operations may still be
 * using. An operation is counted in the topology under which it started, until it can no
 * longer have an effect. That tells a migration when this instance may confirm a new
 * phase. Thread-safe.
 */
public class TopologyHistory {

	private final List<Topology> older = new ArrayList<>();

	private final boolean scripted;

	private volatile Topology current;

	/**
	 * Creates the history of a pool.
	 * @param scripted whether every command carries the id of the migration, because
	 * connections cannot be closed
	 */
	public TopologyHistory(Topology first, boolean scripted) {
		this.current = first;
		this.scripted = scripted;
	}

	public Topology current() {
		return this.current;
	}

	public boolean scripted() {
		return this.scripted;
	}

	/**
	 * Returns the current topology, and counts one more operation in it. The caller must
	 * end that operation in {@link Topology#inFlight()}, or the topology never drains.
	 */
	public Topology acquire() {
		while (true) {
			Topology topology = this.current;
			topology.inFlight().begin();
			// If the topology was replaced before the operation was counted, it may
			// already have been reported as drained, and must not be used.
			if (topology == this.current) {
				return topology;
			}
			topology.inFlight().end();
		}
	}

	/**
	 * Whether a command must be sent as a {@link MigratingRequest}, because its key moves
	 * or because all commands of this pool carry the migration's id.
	 */
	public boolean needsMigrationCheck(Topology topology, byte[] routingKey, PoolNode owner) {
		return this.scripted || topology.destination(routingKey, owner) != null;
	}

	/** Replaces the topology for operations that start from now on. */
	public synchronized void adopt(Topology next) {
		this.older.add(this.current);
		this.current = next;
	}

	/** Whether all operations of earlier topologies have ended. */
	public synchronized boolean drained() {
		this.older.removeIf((topology) -> topology.inFlight().isIdle());
		return this.older.isEmpty();
	}

	/** Whether all operations that started before a migration have ended. */
	public synchronized boolean drainedBefore(long migrationId) {
		return this.older.stream()
			.allMatch((topology) -> topology.migrationId() >= migrationId || topology.inFlight().isIdle());
	}

}
