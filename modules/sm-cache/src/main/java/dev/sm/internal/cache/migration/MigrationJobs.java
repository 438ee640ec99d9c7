package dev.sm.internal.cache.migration;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.cache.topology.Transfer;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.Fence;
import dev.sm.storage.KeyMove;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.ScanPage;

/**
 * The controller's work on the nodes, apart from copying keys and writing records. Every
 * job is idempotent, so a new controller can repeat it. A former controller does no harm,
 * because nodes reject its changes of keys once their records have moved on.
 */
final class MigrationJobs {

	private final MigrationSupport support;

	MigrationJobs(MigrationSupport support) {
		this.support = support;
	}

	/**
	 * Before a migration, deletes from each node the keys that are about to move there,
	 * and the leftovers of earlier migrations. Nobody reads such a key now, but its
	 * outdated value would become visible once the node is responsible for it.
	 * @param migrationId the id that the records have while nothing moves
	 */
	CompletableFuture<Void> purge(Topology topology, long migrationId) {
		return discard(topology, migrationId,
				(node, key) -> topology.owner(key) != node && topology.destination(key, topology.owner(key)) == node);
	}

	/**
	 * After a migration, deletes the values that were left behind on their old nodes, and
	 * the leftovers of moves.
	 */
	CompletableFuture<Void> sweep(Topology topology, long migrationId) {
		return discard(topology, migrationId,
				(node, key) -> topology.owner(key) == node && topology.destination(key, node) != null);
	}

	/**
	 * Scans the nodes, and deletes the misplaced keys, obsolete marks and all staged
	 * copies.
	 */
	private CompletableFuture<Void> discard(Topology topology, long migrationId,
			BiPredicate<PoolNode, byte[]> misplaced) {
		Guard guard = new Guard(this.support.pool(), migrationId);
		return Futures.each(topology.nodesWithKeys(), (node) -> this.support.scan().forEachPage(node, (page) -> {
			List<byte[]> keys = new ArrayList<>();
			page.keys().stream().filter((key) -> misplaced.test(node, ReservedKeys.subject(key))).forEach(keys::add);
			page.moved()
				.stream()
				.map(KeyMove::key)
				.filter((key) -> misplaced.test(node, ReservedKeys.subject(key)) || !isOwner(topology, node, key))
				.forEach(keys::add);
			return (keys.isEmpty() && page.staged().isEmpty()) ? CompletableFuture.completedFuture(null)
					: node.send(new MigrationCommand.Discard(guard, keys, page.staged()), null);
		}));
	}

	private boolean isOwner(Topology topology, PoolNode node, byte[] key) {
		return topology.owner(ReservedKeys.subject(key)) == node;
	}

	/**
	 * Gives every node the highest epoch that any node has seen for each shard. Otherwise
	 * a former owner could write a key again once it has moved to a node that never saw
	 * the new epoch.
	 */
	CompletableFuture<Void> copyFences(Topology topology) {
		Map<String, Long> highest = new ConcurrentHashMap<>();
		List<PoolNode> nodes = topology.nodesWithKeys();
		return Futures.each(nodes, (node) -> readFences(node, ScanPage.START, highest)).thenCompose((read) -> {
			List<Fence> all = new ArrayList<>();
			highest.forEach((scope, epoch) -> all.add(new Fence(scope, epoch)));
			return Futures.each(nodes, (node) -> node.send(new MigrationCommand.RaiseFences(all), null));
		});
	}

	private static CompletableFuture<Void> readFences(PoolNode node, String cursor, Map<String, Long> highest) {
		return node.send(new MigrationCommand.ListFences(cursor), null).thenCompose((page) -> {
			page.fences().forEach((fence) -> highest.merge(fence.scope(), fence.epoch(), Math::max));
			return page.more() ? readFences(node, page.cursor(), highest) : CompletableFuture.completedFuture(null);
		});
	}

	/**
	 * Completes the moves that were in progress when the migration was reversed or ended.
	 * <p>
	 * Guarantee C3: the value of a partly moved key may exist only as an invisible copy,
	 * which would not move back and would be lost.
	 * <p>
	 * Guarantee C2: after the end, instances no longer look for marks. A late promotion
	 * would then overwrite a newer value, or restore a deleted one.
	 * @param settling whether the migration was reversed
	 */
	CompletableFuture<Void> completeMoves(Topology topology, boolean settling) {
		Guard guard = new Guard(this.support.pool(), topology.migrationId());
		return Futures.each(topology.nodesWithKeys(), (node) -> this.support.scan().forEachPage(node, (page) -> {
			Map<PoolNode, List<KeyMove>> byPlace = new LinkedHashMap<>();
			for (KeyMove mark : page.moved()) {
				byPlace.computeIfAbsent(otherNode(topology, node, mark.key()), (place) -> new ArrayList<>()).add(mark);
			}
			return Futures.each(byPlace.entrySet(),
					(marks) -> new Transfer(guard, node, marks.getKey()).complete(marks.getValue(), settling));
		}));
	}

	/** Of a key's old and new node, returns the one that is not the given node. */
	private PoolNode otherNode(Topology topology, PoolNode node, byte[] key) {
		byte[] routingKey = ReservedKeys.subject(key);
		PoolNode source = topology.owner(routingKey);
		PoolNode target = topology.destination(routingKey, source);
		return (node != source || target == null) ? source : target;
	}

}
