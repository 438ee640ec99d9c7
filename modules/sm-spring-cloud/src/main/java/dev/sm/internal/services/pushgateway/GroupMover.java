package dev.sm.internal.services.pushgateway;

import java.net.ConnectException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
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
 * that was misplaced then, or whose gateway has just changed, waits for a new one. All
 * groups wait after a change of the ring, or if it lacks a gateway that may be back.
 * Thread-safe.
 */
public final class GroupMover {

	private final PushgatewayRouter router;

	private final HttpGateways gateways;

	private final Duration settleTime;

	private final Duration timeout;

	private final GroupLocks locks;

	private final boolean triesNext;

	private final long createdAtNanos = System.nanoTime();

	private volatile @Nullable Survey last;

	private CompletableFuture<?> running = CompletableFuture.completedFuture(true);

	/**
	 * Creates a mover.
	 * @param settleTime how long other proxies may go on using a former ring
	 * @param timeout how long a request waits for an inventory
	 * @param triesNext whether a group starts empty if its gateway is unreachable
	 */
	public GroupMover(PushgatewayRouter router, HttpGateways gateways, GroupLocks locks, Duration settleTime,
			Duration timeout, boolean triesNext) {
		this.locks = locks;
		this.triesNext = triesNext;
		this.router = router;
		this.gateways = gateways;
		this.settleTime = settleTime;
		this.timeout = timeout;
	}

	/**
	 * Returns when no other gateway has a later copy of the group than its own. The
	 * caller holds the group's lock.
	 * @return the topology for which that holds. The POST must follow this one, even if
	 * the ring has changed since, or it would arrive where the other metrics are not
	 * @throws ExecutionException if a gateway has failed to list its groups, or one that
	 * may have the group cannot be reached
	 * @throws TimeoutException if the lists have not arrived in time
	 */
	GatewayTopology moveIfMisplaced(GroupKey key) throws InterruptedException, ExecutionException, TimeoutException {
		long arrivedAtNanos = System.nanoTime();
		while (true) {
			GatewayTopology topology = this.router.topology();
			Survey survey = this.last;
			if (survey != null && !mayBeMisplaced(key, topology, survey)) {
				return topology;
			}
			// An earlier survey may have a copy that a PUT or DELETE has outdated since.
			if (survey != null && survey.startedAtNanos - arrivedAtNanos >= 0 && survey.topology.equals(topology)) {
				List<String> holders = unreachableHolders(key, survey);
				if (!holders.isEmpty()) {
					throw new ExecutionException(new ConnectException(holders
							+ " cannot be reached. Start it, replace the group with a PUT, or remove the Pushgateway from the configuration and from service discovery"));
				}
				move(key, survey);
				return topology;
			}
			startOrJoinSurvey().get(arrivedAtNanos + this.timeout.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS);
		}
	}

	private boolean mayBeMisplaced(GroupKey key, GatewayTopology topology, Survey survey) {
		return !survey.lasting || !survey.topology.equals(topology) || survey.misplaced.containsKey(key)
				|| !Collections.disjoint(survey.unlisted, topology.ring().reachable())
				|| this.router.hasPlacedSince(key, (node) -> !topology.places(key, node),
						survey.startedAtNanos - this.settleTime.toNanos())
				|| !unreachableHolders(key, survey).isEmpty();
	}

	/** Returns the unlisted gateways that may have the latest copy of a group. */
	private List<String> unreachableHolders(GroupKey key, Survey survey) {
		return survey.unlisted.stream().filter((node) -> !this.triesNext && mayHoldLatest(node, key, survey)).toList();
	}

	private boolean mayHoldLatest(String node, GroupKey key, Survey survey) {
		GroupCopy found = survey.latest.get(key);
		if (found != null
				&& survey.topology.sentAtEpochSeconds(node, Double.MAX_VALUE) < found.pushedAtEpochSeconds()) {
			return false;
		}
		HttpGateways.Listing listing = this.gateways.lastListing(node);
		if (listing == null) {
			return found == null || this.router.hasPlacedSince(key, node::equals, this.createdAtNanos);
		}
		return listing.strays().contains(key)
				|| this.router.hasPlacedSince(key, node::equals, listing.startedAtNanos() - this.settleTime.toNanos());
	}

	private synchronized CompletableFuture<?> startOrJoinSurvey() {
		if (this.running.isDone()) {
			long startedAtNanos = System.nanoTime();
			GatewayTopology topology = this.router.topology();
			boolean lasting = !this.locks.isHeldFromBefore(topology);
			this.running = this.gateways.inventory(topology, true).thenAccept((inventory) -> {
				if (!topology.replaced().isDone()) {
					Map<GroupKey, GroupCopy> misplaced = new ConcurrentHashMap<>();
					inventory.misplaced().forEach((copy) -> misplaced.put(copy.key(), copy));
					Set<String> unlisted = topology.ring().all();
					unlisted.addAll(this.router.forgotten(inventory));
					unlisted.removeAll(inventory.listed());
					this.last = new Survey(topology, startedAtNanos, misplaced, inventory.latest(), unlisted, lasting);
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
	 * @param lasting whether all requests with an earlier ring had ended, so that no
	 * other group can become misplaced
	 */
	private record Survey(GatewayTopology topology, long startedAtNanos, Map<GroupKey, GroupCopy> misplaced,
			Map<GroupKey, GroupCopy> latest, Set<String> unlisted, boolean lasting) {

	}

}
