package dev.sm.internal.services.pushgateway;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.services.pushgateway.PushgatewayStatus.Gateway;
import dev.sm.internal.services.pushgateway.PushgatewayStatus.State;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Keeps the ring of active gateways up to date. Every instance follows the stored ring.
 * The leader, which is the owner of the {@link PushgatewayShard}, also probes the
 * gateways, changes the ring, and runs the {@link CleanUp}. The cleanup has a thread of
 * its own, so that a slow or failed one cannot keep a dead gateway in the ring.
 * Thread-safe.
 */
public final class PushgatewayRingManager implements AutoCloseable {

	private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(5);

	private static final Duration CLEANUP_CHECK_INTERVAL = Duration.ofMillis(200);

	private final ThrottledLogger failures = new ThrottledLogger(LoggerFactory.getLogger(PushgatewayRingManager.class),
			Duration.ofMinutes(5));

	private final PushgatewayRouter router;

	private final RingStore ringStore;

	private final HttpGateways gateways;

	private final KnownGateways discovery;

	private final Duration settleTime;

	private final CleanUp cleanUp;

	private final Membership membership = new Membership();

	private final ScheduledExecutorService loop = Threads.scheduler("sm-pushgateway");

	private final ScheduledExecutorService cleaner = Threads.scheduler("sm-pushgateway-cleanup");

	private final Set<String> bypassed = ConcurrentHashMap.newKeySet();

	private volatile @Nullable Shard shard;

	/**
	 * Creates a manager that does nothing yet.
	 * @param store the coordination store through which the instances share the set of
	 * gateways
	 * @param prefix the key prefix for all data in the store
	 * @param name the service name of the gateways
	 * @param keepsNotes whether the store forgets the gateways when the proxy restarts
	 * @param settleTime how long the set must be unchanged before copies are removed, so
	 * that all instances know it
	 */
	public PushgatewayRingManager(CoordinationStore store, String prefix, String name, PushgatewayRouter router,
			KnownGateways discovery, HttpGateways gateways, GroupLocks locks, boolean keepsNotes, Duration settleTime) {
		this.router = router;
		this.ringStore = new RingStore(store, prefix, name, router);
		this.discovery = discovery;
		this.gateways = gateways;
		this.settleTime = settleTime;
		this.cleanUp = new CleanUp(router, gateways, locks, keepsNotes, settleTime, this::isLeader);
	}

	public void start(Duration interval) {
		this.ringStore.start();
		this.loop.scheduleWithFixedDelay(this.ringStore::refresh, REFRESH_INTERVAL.toMillis(),
				REFRESH_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
		this.loop.scheduleWithFixedDelay(this::tick, 0, interval.toMillis(), TimeUnit.MILLISECONDS);
		this.cleaner.scheduleWithFixedDelay(this::cleanUpIfLeading, 0, CLEANUP_CHECK_INTERVAL.toMillis(),
				TimeUnit.MILLISECONDS);
	}

	/** Checks the gateways now, because discovery has reported a change. */
	public void wakeUp() {
		if (!this.loop.isShutdown()) {
			this.loop.execute(this::tick);
		}
	}

	/**
	 * Starts or stops the cleanup on this instance.
	 * @param shard the shard of the cleanup, or {@code null}
	 */
	public void lead(@Nullable Shard shard) {
		this.shard = shard;
		wakeUp();
	}

	/**
	 * Takes a member out of the ring, because one of its pushes goes to another gateway.
	 * If it were back before the probes noticed, it would keep that group's older copy.
	 */
	void bypassed(String node) {
		this.bypassed.add(node);
	}

	private boolean isLeader() {
		Shard held = this.shard;
		return held != null && ManagedShard.of(held).isValid() && this.ringStore.isLoaded();
	}

	private void tick() {
		try {
			for (String node : List.copyOf(this.bypassed)) {
				GatewayTopology topology = this.router.topology();
				store(topology, topology.ring().without(node));
				this.bypassed.remove(node);
			}
			if (isLeader()) {
				updateRing();
			}
		}
		catch (RuntimeException ex) {
			this.failures.atLevel(Level.WARN, "ring")
				.log("Could not update the Pushgateways. Retrying: {}", ex.getMessage());
		}
	}

	private void updateRing() {
		Map<String, Integer> candidates = this.discovery.get();
		GatewayTopology topology = this.router.topology();
		Set<String> forgotten = this.router.forgotten(this.cleanUp.last());
		if (!forgotten.isEmpty()) {
			store(topology, topology.ring().withAway(forgotten));
			topology = this.router.topology();
		}
		Set<String> all = topology.ring().all();
		all.addAll(candidates.keySet());
		this.membership.recordProbes(all, this.gateways.probe(all));
		boolean overdue = !topology.ring().inactive().isEmpty()
				&& System.nanoTime() - topology.sinceNanos() > this.settleTime.toNanos();
		store(topology, this.membership.next(topology.ring(), candidates, this.discovery::isExpected,
				this.cleanUp.lastOn(topology), overdue));
	}

	private void store(GatewayTopology current, GatewayRing next) {
		if (!next.equals(current.ring()) || this.ringStore.isLost()) {
			this.ringStore.replace(current, next);
		}
	}

	private void cleanUpIfLeading() {
		try {
			if (isLeader() && this.cleanUp.runIfDue() && !this.router.ring().inactive().isEmpty()) {
				// The inactive gateways can join now.
				wakeUp();
			}
		}
		catch (ExecutionException | RuntimeException ex) {
			this.failures.atLevel(Level.WARN, "cleanup")
				.log("Could not clean up the Pushgateways. Retrying: {}", ex.getMessage());
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	public PushgatewayStatus status() {
		GatewayRing ring = this.router.ring();
		List<Gateway> list = ring.all()
			.stream()
			.map((node) -> new Gateway(node, stateOf(node, ring), ring.members().getOrDefault(node, 0),
					ring.members().containsKey(node)))
			.toList();
		Inventory last = this.cleanUp.last();
		return new PushgatewayStatus(isLeader(), list, last.duplicates(), last.misplaced().size(),
				this.cleanUp.removed());
	}

	private static State stateOf(String node, GatewayRing ring) {
		if (ring.members().containsKey(node)) {
			return State.MEMBER;
		}
		return ring.inactive().contains(node) ? State.INACTIVE : State.AWAY;
	}

	@Override
	public void close() {
		this.loop.shutdownNow();
		this.cleaner.shutdownNow();
		this.ringStore.close();
	}

}
