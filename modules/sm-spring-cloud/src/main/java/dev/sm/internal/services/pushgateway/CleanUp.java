package dev.sm.internal.services.pushgateway;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.web.client.RestClientException;

/**
 * Deletes the outdated copies of groups, which Prometheus would scrape forever. It runs
 * after each change of the ring, and then from time to time. It never writes a client's
 * metrics, and never deletes the only copy of a group. It also keeps the
 * {@linkplain RingNote notes} up to date. One thread runs it; any may read its results.
 */
final class CleanUp {

	private static final Logger logger = LoggerFactory.getLogger(CleanUp.class);

	/** The pause between cleanups once every group is on its gateway. */
	private static final Duration SETTLED_PAUSE = Duration.ofSeconds(30);

	/**
	 * The minimum delay between cleanups, as a multiple of the duration of the last one.
	 * Otherwise a large gateway would list its groups continuously.
	 */
	private static final int MIN_PAUSE_FACTOR = 4;

	/** The number of groups that one cleanup may lock while it reads the lists. */
	private static final int MAX_LOCKS = 100;

	private final PushgatewayRouter router;

	private final HttpGateways gateways;

	private final GroupLocks locks;

	private final boolean keepsNotes;

	private final Duration settleTime;

	private final BooleanSupplier leader;

	private final AtomicLong removed = new AtomicLong();

	private volatile Inventory last = Inventory.NONE;

	private volatile @Nullable GatewayTopology cleaned;

	private @Nullable GatewayTopology attempted;

	private long dueAtNanos;

	/**
	 * Creates a cleanup that does nothing yet.
	 * @param keepsNotes whether the store forgets the ring when the proxy restarts
	 * @param settleTime how long the members must be unchanged before copies are deleted,
	 * so that all proxies know them
	 * @param leader whether this instance may still delete
	 */
	CleanUp(PushgatewayRouter router, HttpGateways gateways, GroupLocks locks, boolean keepsNotes, Duration settleTime,
			BooleanSupplier leader) {
		this.router = router;
		this.gateways = gateways;
		this.locks = locks;
		this.keepsNotes = keepsNotes;
		this.settleTime = settleTime;
		this.leader = leader;
	}

	/**
	 * Runs a cleanup if one is due. It stops if the ring changes, because a gateway that
	 * should lose a copy may then be receiving that group's pushes.
	 * @return whether one has finished
	 */
	boolean runIfDue() throws InterruptedException, ExecutionException {
		GatewayTopology topology = this.router.topology();
		long startNanos = System.nanoTime();
		boolean settled = topology.continuum() == null
				|| startNanos - this.router.membersSinceNanos() >= this.settleTime.toNanos();
		if (!settled || (topology.equals(this.attempted) && startNanos - this.dueAtNanos < 0)
				|| this.locks.isHeldFromBefore(topology)) {
			return false;
		}
		this.attempted = topology;
		// If this attempt fails, the next one follows after that time.
		this.dueAtNanos = startNanos + this.settleTime.toNanos();
		Inventory inventory = this.gateways.inventory(topology, false).get();
		for (GroupCopy copy : inventory.outdated()) {
			try (GroupLocks.Lock lock = this.locks.lock(copy.key())) {
				if (!remove(copy, topology, lock)) {
					return false;
				}
			}
		}
		removeSuperseded(inventory, topology);
		if (topology.replaced().isDone()) {
			return false;
		}
		if (this.router.forgotten(inventory).isEmpty()) {
			updateNotes(inventory, topology.ring());
		}
		boolean done = inventory.misplaced().isEmpty() && inventory.duplicates() == 0;
		this.dueAtNanos = nextListAtNanos(startNanos, done ? SETTLED_PAUSE : this.settleTime);
		this.last = inventory;
		this.cleaned = topology;
		return true;
	}

	/** Returns when to repeat a task that has read the lists, and that ends now. */
	static long nextListAtNanos(long startNanos, Duration minPause) {
		long endNanos = System.nanoTime();
		return endNanos + Math.max(minPause.toNanos(), MIN_PAUSE_FACTOR * (endNanos - startNanos));
	}

	private boolean remove(GroupCopy copy, GatewayTopology topology, GroupLocks.Lock lock) {
		if (!lock.topology().equals(topology) || !this.leader.getAsBoolean() || !lock.allowsWrite()) {
			return false;
		}
		this.gateways.delete(copy.node(), copy.key());
		this.removed.incrementAndGet();
		logger.debug("Removed an older copy of group {} from {}", copy.key().labels(), copy.node());
		return true;
	}

	/**
	 * A push may have renewed such a copy since it was listed. So the lists are read
	 * again while the groups are locked, and no request of a former ring is without a
	 * lock.
	 */
	private void removeSuperseded(Inventory inventory, GatewayTopology topology)
			throws InterruptedException, ExecutionException {
		if (inventory.superseded().isEmpty() || System.nanoTime() - topology.settledAtNanos(this.settleTime) < 0) {
			return;
		}
		Map<GroupKey, GroupLocks.Lock> held = new HashMap<>();
		try {
			for (GroupCopy copy : inventory.superseded().stream().limit(MAX_LOCKS).toList()) {
				held.put(copy.key(), this.locks.lock(copy.key()));
			}
			for (GroupCopy copy : this.gateways.inventory(topology, false)
				.get(this.locks.timeout().toNanos(), TimeUnit.NANOSECONDS)
				.superseded()) {
				GroupLocks.Lock lock = held.get(copy.key());
				if (lock != null) {
					remove(copy, topology, lock);
				}
			}
		}
		catch (TimeoutException ex) {
			logger.warn(
					"Some groups stay on two Pushgateways, because the lists of groups have not arrived in time. Raise 'sm.pushgateway.timeout'");
		}
		finally {
			held.values().forEach(GroupLocks.Lock::close);
		}
	}

	private void updateNotes(Inventory inventory, GatewayRing ring) {
		Map<GroupKey, GroupCopy> wanted = new HashMap<>();
		for (String node : inventory.listed()) {
			if (this.keepsNotes && (ring.members().isEmpty() || ring.members().containsKey(node))) {
				GroupCopy note = RingNote.of(node, ring.all());
				wanted.put(note.key(), note);
			}
		}
		try {
			wanted.values().forEach((note) -> this.gateways.put(note.node(), note));
			inventory.notes()
				.stream()
				.filter((note) -> !wanted.containsKey(note.key()))
				.forEach((note) -> this.gateways.delete(note.node(), note.key()));
		}
		catch (RestClientException ex) {
			logger.warn("Could not store the list of Pushgateways on them. Retrying: {}", ex.getMessage());
		}
	}

	/** Returns what the last cleanup has found. */
	Inventory last() {
		return this.last;
	}

	/**
	 * Returns what the last cleanup has found if it ran on this topology, and otherwise
	 * {@link Inventory#NONE}.
	 */
	Inventory lastOn(GatewayTopology topology) {
		return topology.equals(this.cleaned) ? this.last : Inventory.NONE;
	}

	long removed() {
		return this.removed.get();
	}

}
