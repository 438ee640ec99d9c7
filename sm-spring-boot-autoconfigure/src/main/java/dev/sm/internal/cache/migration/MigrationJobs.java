package dev.sm.internal.cache.migration;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.KeyMover;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.Fence;
import dev.sm.storage.KeyMove;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.ScanPage;

/**
 * Jobs that a migration runs on nodes, apart from copying. Any instance can repeat a job
 * at any time: nodes reject outdated steps.
 */
record MigrationJobs(MigrationSupport support) {

	/**
	 * Removes leftovers of earlier migrations from the new nodes, and keys that currently
	 * belong on another node but will move there.
	 * @param migrationId the id that the records have while nothing moves
	 */
	CompletableFuture<Void> purge(Topology topology, long migrationId) {
		return discard(topology, migrationId,
				(node, key) -> topology.owner(key) != node && topology.destination(key, topology.owner(key)) == node);
	}

	/** Removes keys that have moved away, and leftovers, from the old nodes. */
	CompletableFuture<Void> sweep(Topology topology, long migrationId) {
		return discard(topology, migrationId,
				(node, key) -> topology.owner(key) == node && topology.destination(key, node) != null);
	}

	private CompletableFuture<Void> discard(Topology topology, long migrationId,
			BiPredicate<PoolNode, byte[]> misplaced) {
		Guard guard = new Guard(this.support.pool(), migrationId);
		return Futures.each(holding(topology), (node) -> this.support.scan().of(node, (page) -> {
			List<byte[]> keys = new ArrayList<>();
			page.keys().stream().filter((key) -> misplaced.test(node, ReservedKeys.subject(key))).forEach(keys::add);
			page.moved()
				.stream()
				.map(KeyMove::key)
				.filter((key) -> misplaced.test(node, ReservedKeys.subject(key)) || !here(topology, node, key))
				.forEach(keys::add);
			return (keys.isEmpty() && page.staged().isEmpty()) ? CompletableFuture.completedFuture(null)
					: node.send(new MigrationCommand.Discard(guard, keys, page.staged()), null);
		}));
	}

	private boolean here(Topology topology, PoolNode node, byte[] key) {
		return topology.owner(ReservedKeys.subject(key)) == node;
	}

	/** Sends each node of a migration the epochs that the others have seen. */
	CompletableFuture<Void> fences(Topology topology) {
		Map<String, Long> highest = new ConcurrentHashMap<>();
		List<PoolNode> nodes = holding(topology);
		return Futures.each(nodes, (node) -> fences(node, ScanPage.START, highest)).thenCompose((read) -> {
			List<Fence> all = new ArrayList<>();
			highest.forEach((scope, epoch) -> all.add(new Fence(scope, epoch)));
			return Futures.each(nodes, (node) -> node.send(new MigrationCommand.RaiseFences(all), null));
		});
	}

	private static CompletableFuture<Void> fences(PoolNode node, String cursor, Map<String, Long> highest) {
		return node.send(new MigrationCommand.ListFences(cursor), null).thenCompose((page) -> {
			page.fences().forEach((fence) -> highest.merge(fence.scope(), fence.epoch(), Math::max));
			return page.more() ? fences(node, page.cursor(), highest) : CompletableFuture.completedFuture(null);
		});
	}

	/** Activates all marked keys, while other writers are blocked. */
	CompletableFuture<Void> settle(Topology topology) {
		Guard guard = new Guard(this.support.pool(), topology.migrationId());
		return Futures.each(holding(topology), (node) -> this.support.scan().of(node, (page) -> {
			Map<PoolNode, List<KeyMove>> byPlace = new LinkedHashMap<>();
			for (KeyMove mark : page.moved()) {
				byPlace.computeIfAbsent(other(topology, node, mark.key()), (place) -> new ArrayList<>()).add(mark);
			}
			return Futures.each(byPlace.entrySet(),
					(marks) -> KeyMover.settle(guard, true, node, marks.getKey(), marks.getValue()));
		}));
	}

	private PoolNode other(Topology topology, PoolNode node, byte[] key) {
		byte[] placed = ReservedKeys.subject(key);
		PoolNode source = topology.owner(placed);
		PoolNode target = topology.destination(placed, source);
		return (node != source || target == null) ? source : target;
	}

	static List<PoolNode> holding(Topology topology) {
		return topology.nodes().stream().filter(topology::holds).toList();
	}

}
