package dev.sm.internal.services.pushgateway;

import java.net.ConnectException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import dev.sm.internal.services.pushgateway.Surveys.Survey;

/**
 * Moves a group to its gateway before a POST is forwarded. A POST replaces only the
 * metrics that it names, so the others would stay behind in an older copy, which the
 * cleanup deletes. The move is part of the request, because one in the background could
 * undo the client's next PUT or DELETE.
 * <p>
 * A group is <em>at rest</em> if no other gateway than its own has a copy. Nobody moves
 * it or cleans it up until the ring changes, so its requests need no lock. After a
 * change, other proxies may go on forwarding such requests with the former ring until the
 * new one has settled. Thread-safe.
 */
public final class GroupMover {

	private final PushgatewayRouter router;

	private final HttpGateways gateways;

	private final GroupLocks locks;

	private final Surveys surveys;

	private final Duration settleTime;

	private final Duration timeout;

	private final boolean triesNext;

	private final long createdAtNanos = System.nanoTime();

	/**
	 * Creates a mover.
	 * @param settleTime how long other proxies may go on using a former ring
	 * @param timeout how long a request waits for the ring to settle and for a survey
	 * @param triesNext whether a group starts empty if its gateway is unreachable
	 */
	public GroupMover(PushgatewayRouter router, HttpGateways gateways, GroupLocks locks, Duration settleTime,
			Duration timeout, boolean triesNext) {
		this.router = router;
		this.gateways = gateways;
		this.locks = locks;
		this.surveys = new Surveys(router, gateways, locks, settleTime);
		this.settleTime = settleTime;
		this.timeout = timeout;
		this.triesNext = triesNext;
	}

	/** Begins a request. It locks the group in the store, unless that is at rest. */
	GroupLocks.Lock admit(GroupKey key) throws InterruptedException {
		GroupLocks.Lock pass = this.locks.pass(key, (topology) -> isAtRest(key, topology));
		return (pass != null) ? pass : this.locks.lock(key);
	}

	/** Lets later requests for a group do without the lock as soon as they can. */
	void surveyUnlessAtRest(GroupKey key) {
		if (!isAtRest(key, this.router.topology())) {
			this.surveys.schedule(() -> !isAtRest(key, this.router.topology()));
		}
	}

	private boolean isAtRest(GroupKey key, GatewayTopology topology) {
		Survey survey = this.surveys.lastOn(topology);
		return survey != null && survey.startedSince(topology.settledAtNanos(this.settleTime))
				&& !survey.outdated().contains(key) && !mayBeMisplaced(key, survey);
	}

	/**
	 * Returns when no proxy sends the group to a former gateway any longer. A POST that
	 * arrived there after a PUT would make the replaced copy the latest one.
	 */
	void awaitFormerGateway(GroupKey key, GatewayTopology topology) throws InterruptedException, TimeoutException {
		long arrivedAtNanos = System.nanoTime();
		if (hasJustLeftGateway(key, topology, arrivedAtNanos)) {
			awaitSettled(topology, arrivedAtNanos + this.timeout.toNanos());
		}
	}

	/**
	 * Returns when no other gateway has a later copy of the group than its own. The
	 * caller holds the group's lock.
	 * @return the topology for which that holds. The POST must follow this one, even if
	 * the ring has changed since, or it would arrive where the other metrics are not
	 * @throws ExecutionException if a gateway has failed to list its groups, or one that
	 * may have the group cannot be reached
	 * @throws TimeoutException if the ring has not settled or the lists have not arrived
	 * in time
	 */
	GatewayTopology moveIfMisplaced(GroupKey key) throws InterruptedException, ExecutionException, TimeoutException {
		long arrivedAtNanos = System.nanoTime();
		long deadlineNanos = arrivedAtNanos + this.timeout.toNanos();
		while (true) {
			GatewayTopology topology = this.router.topology();
			Survey survey = this.surveys.lastOn(topology);
			if (survey != null && !mayBeMisplaced(key, survey)) {
				return topology;
			}
			boolean mayMove = hasJustLeftGateway(key, topology, arrivedAtNanos)
					|| (survey != null && survey.misplaced().containsKey(key));
			// An earlier survey may have a copy that another request has outdated since.
			if (survey != null && survey.startedSince(arrivedAtNanos)
					&& (!mayMove || survey.startedSince(topology.settledAtNanos(this.settleTime)))) {
				move(key, survey);
				return topology;
			}
			if (mayMove) {
				awaitSettled(topology, deadlineNanos);
			}
			this.surveys.startOrJoin().get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
		}
	}

	private boolean hasJustLeftGateway(GroupKey key, GatewayTopology topology, long atNanos) {
		return this.router.hasPlacedSince(key,
				(node) -> !topology.places(key, node) && !topology.ring().away().contains(node),
				atNanos - this.settleTime.toNanos());
	}

	private void awaitSettled(GatewayTopology topology, long deadlineNanos)
			throws InterruptedException, TimeoutException {
		long settledAtNanos = topology.settledAtNanos(this.settleTime);
		if (settledAtNanos - deadlineNanos > 0) {
			throw new TimeoutException();
		}
		TimeUnit.NANOSECONDS.sleep(settledAtNanos - System.nanoTime());
	}

	private boolean mayBeMisplaced(GroupKey key, Survey survey) {
		GatewayTopology topology = survey.topology();
		return !survey.lasting() || survey.misplaced().containsKey(key)
				|| !Collections.disjoint(survey.unlisted(), topology.ring().reachable())
				|| this.router.hasPlacedSince(key, (node) -> !topology.places(key, node),
						survey.startedAtNanos() - this.settleTime.toNanos())
				|| !unreachableHolders(key, survey).isEmpty();
	}

	/** Returns the unlisted gateways that may have the latest copy of a group. */
	private List<String> unreachableHolders(GroupKey key, Survey survey) {
		return survey.unlisted()
			.stream()
			.filter((node) -> !this.triesNext && mayHoldLatest(node, key, survey))
			.toList();
	}

	private boolean mayHoldLatest(String node, GroupKey key, Survey survey) {
		GroupCopy found = survey.latest().get(key);
		if (found != null
				&& survey.topology().sentAtEpochSeconds(node, Double.MAX_VALUE) < found.pushedAtEpochSeconds()) {
			return false;
		}
		HttpGateways.Listing listing = this.gateways.lastListing(node);
		if (listing == null) {
			return found == null || this.router.hasPlacedSince(key, node::equals, this.createdAtNanos);
		}
		return listing.strays().contains(key)
				|| this.router.hasPlacedSince(key, node::equals, listing.startedAtNanos() - this.settleTime.toNanos());
	}

	private void move(GroupKey key, Survey survey) throws ExecutionException {
		List<String> holders = unreachableHolders(key, survey);
		if (!holders.isEmpty()) {
			throw new ExecutionException(new ConnectException(holders
					+ " cannot be reached. Start it, replace the group with a PUT, or remove the Pushgateway from the configuration and from service discovery"));
		}
		GroupCopy copy = survey.misplaced().get(key);
		if (copy != null) {
			this.gateways.put(Objects.requireNonNull(survey.topology().nodeFor(key)), copy);
			this.gateways.delete(copy.node(), key);
			survey.misplaced().remove(key);
		}
	}

}
