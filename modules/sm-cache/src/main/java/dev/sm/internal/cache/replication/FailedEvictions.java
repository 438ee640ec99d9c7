package dev.sm.internal.cache.replication;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.replication.MissedWriteRepair.Deleter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The evictions that nodes have missed. {@link MissedWriteRepair} repeats them until they
 * succeed, or else a node would come back with the old entries.
 * <p>
 * A repeat may delete what another instance has stored in the meantime. For an evicted
 * key that is one more miss, but another value of the template could be lost, so the
 * template's {@code delete} is not repeated. For the same reason, a node that misses too
 * many evictions is not cleared: the further ones are given up. Thread-safe.
 */
public final class FailedEvictions {

	private static final Logger logger = LoggerFactory.getLogger(FailedEvictions.class);

	private final ReplicaContext context;

	private final MissedWriteRepair repair;

	private final Map<PoolNode, Replica> nodes = new ConcurrentHashMap<>();

	/** The nodes whose present overflow has been logged. */
	private final Set<PoolNode> overflowed = ConcurrentHashMap.newKeySet();

	/**
	 * @param deleter repeats evictions, or {@code null} to delete keys directly on their
	 * node
	 */
	public FailedEvictions(ReplicaContext context, @Nullable Deleter deleter) {
		this.context = context;
		this.repair = (deleter != null) ? new MissedWriteRepair(context, deleter) : new MissedWriteRepair(context);
	}

	/**
	 * Remembers an eviction, and repeats it as soon as the node answers.
	 * @param key the key or the pattern, as the deleter takes it
	 */
	public void add(PoolNode node, byte[] key) {
		// The limit is checked below: an overflow of PendingWrites would clear the node.
		Replica replica = this.nodes.computeIfAbsent(node,
				(added) -> new Replica(node, new PendingWrites(Integer.MAX_VALUE, Hints.NONE), false));
		int missed = replica.writes().missed();
		if (missed == 0) {
			this.overflowed.remove(node);
		}
		if (missed == 0 && !node.up()) {
			logger.warn("Node '{}' of pool '{}' may have missed a change of a cache. The outdated entries are deleted"
					+ " as soon as it answers", node.id(), this.context.pool());
		}
		if (missed < this.context.settings().maxMissed() || replica.writes().mayBeStale(key)) {
			this.repair.register(replica, List.of(key)).accept(PendingWrites.End.MISSED);
		}
		else if (this.overflowed.add(node)) {
			logger.error(
					"Node '{}' of pool '{}' has missed more than {} evictions ('repair.max-missed'), and further"
							+ " ones are not repeated. Clear the pool's caches when the node is back",
					node.id(), this.context.pool(), this.context.settings().maxMissed());
		}
	}

	/** Called when a node's circuit breaker has closed again. */
	public void onNodeRecovered(PoolNode node) {
		Replica replica = this.nodes.get(node);
		if (replica != null) {
			this.repair.begin(replica);
		}
	}

	/** Reports the evictions that are lost because the pool has closed. */
	public void onPoolClosed() {
		this.nodes.forEach((node, replica) -> {
			int missed = replica.writes().missed();
			if (missed > 0) {
				logger.error(
						"Node '{}' of pool '{}' has missed {} evictions, which are not repeated because this"
								+ " instance stops. Clear the pool's caches when the node is back",
						node.id(), this.context.pool(), missed);
			}
		});
	}

}
