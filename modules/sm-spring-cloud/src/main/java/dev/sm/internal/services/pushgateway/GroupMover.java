package dev.sm.internal.services.pushgateway;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import org.jspecify.annotations.Nullable;

/**
 * Moves a group to its gateway before a POST is forwarded. A POST replaces only the
 * metrics that it names, so the others would stay behind in an older copy, which the
 * cleanup deletes. The move is part of the request, because one in the background could
 * undo the client's next PUT or DELETE.
 * <p>
 * A gateway can only list all its groups. So the last inventory is kept, and only a group
 * that was misplaced then, or whose gateway has changed since, waits for a new one. All
 * groups wait if it lacks a gateway that may be back, which could have any of them.
 * Thread-safe.
 */
public final class GroupMover {

	private final PushgatewayRouter router;

	private final HttpGateways gateways;

	private final Duration settleTime;

	private final Duration timeout;

	/**
	 * Concurrent POSTs to a group share one move. A second move would write the old copy
	 * again, over the metrics of the first POST.
	 */
	private final Map<GroupKey, CompletableFuture<GatewayTopology>> moves = new ConcurrentHashMap<>();

	private volatile @Nullable Survey last;

	private CompletableFuture<?> running = CompletableFuture.completedFuture(true);

	/**
	 * Creates a mover.
	 * @param settleTime how long other proxies may go on using a former ring
	 * @param timeout how long a request waits for an inventory
	 */
	public GroupMover(PushgatewayRouter router, HttpGateways gateways, Duration settleTime, Duration timeout) {
		this.router = router;
		this.gateways = gateways;
		this.settleTime = settleTime;
		this.timeout = timeout;
	}

	/**
	 * Returns when no other gateway has a later copy of the group than its own.
	 * @return the topology for which that holds. The POST must follow this one, even if
	 * the ring has changed since, or it would arrive where the other metrics are not
	 * @throws ExecutionException if a gateway has failed to list its groups, or a shared
	 * move has failed
	 * @throws TimeoutException if the lists have not arrived in time
	 */
	GatewayTopology moveIfMisplaced(GroupKey key) throws InterruptedException, ExecutionException, TimeoutException {
		CompletableFuture<GatewayTopology> move = new CompletableFuture<>();
		CompletableFuture<GatewayTopology> earlier = this.moves.putIfAbsent(key, move);
		if (earlier != null) {
			return earlier.get();
		}
		try {
			GatewayTopology topology = findAndMove(key);
			move.complete(topology);
			return topology;
		}
		catch (Throwable ex) {
			move.completeExceptionally(ex);
			throw ex;
		}
		finally {
			this.moves.remove(key);
		}
	}

	private GatewayTopology findAndMove(GroupKey key)
			throws InterruptedException, ExecutionException, TimeoutException {
		long arrivedAtNanos = System.nanoTime();
		while (true) {
			GatewayTopology topology = this.router.topology();
			Survey survey = this.last;
			if (survey != null && !mayBeMisplaced(key, topology, survey)) {
				return topology;
			}
			// An earlier survey may have a copy that a PUT or DELETE has outdated since.
			if (survey != null && survey.startedAtNanos - arrivedAtNanos >= 0 && survey.topology.equals(topology)) {
				move(key, survey);
				return topology;
			}
			startOrJoinSurvey().get(arrivedAtNanos + this.timeout.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS);
		}
	}

	private boolean mayBeMisplaced(GroupKey key, GatewayTopology topology, Survey survey) {
		return survey.misplaced.containsKey(key) || !Collections.disjoint(survey.unlisted, topology.ring().reachable())
				|| this.router.hasMovedSince(key, topology, survey.startedAtNanos - this.settleTime.toNanos());
	}

	private synchronized CompletableFuture<?> startOrJoinSurvey() {
		if (this.running.isDone()) {
			long startedAtNanos = System.nanoTime();
			GatewayTopology topology = this.router.topology();
			this.running = this.gateways.inventory(topology, true).thenAccept((inventory) -> {
				if (!topology.replaced().isDone()) {
					Map<GroupKey, GroupCopy> misplaced = new ConcurrentHashMap<>();
					inventory.misplaced().forEach((copy) -> misplaced.put(copy.key(), copy));
					Set<String> unlisted = topology.ring().all();
					unlisted.removeAll(inventory.listed());
					this.last = new Survey(topology, startedAtNanos, misplaced, unlisted);
				}
			});
		}
		return this.running;
	}

	private void move(GroupKey key, Survey survey) {
		GroupCopy copy = survey.misplaced.get(key);
		if (copy != null) {
			this.gateways.put(Objects.requireNonNull(survey.topology.nodeFor(key)), copy);
			this.gateways.delete(copy.node(), key);
			survey.misplaced.remove(key);
		}
	}

	/**
	 * The misplaced groups of an inventory that have not been moved yet.
	 *
	 * @param unlisted the gateways that were away or accepted no connection
	 */
	private record Survey(GatewayTopology topology, long startedAtNanos, Map<GroupKey, GroupCopy> misplaced,
			Set<String> unlisted) {

	}

}
