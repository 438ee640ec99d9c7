package dev.sm.internal.services.pushgateway;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.services.pushgateway.PushgatewayStatus.State;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.web.client.RestClient;

/**
 * Keeps the ring of active gateways up to date. Every instance follows the stored ring.
 * The leader, which is the owner of the {@link PushgatewayShard}, also probes the
 * gateways, changes the ring, and removes outdated copies of groups. It does so on a
 * thread of its own. Thread-safe.
 */
public final class PushgatewayRingManager implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(PushgatewayRingManager.class);

	/** The pause between cleanups once every group is on its gateway. */
	private static final Duration SETTLED_PAUSE = Duration.ofSeconds(30);

	private static final Duration MAX_UNSETTLED_PAUSE = Duration.ofSeconds(4);

	private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(5);

	private final PushgatewayRouter router;

	private final RingStore ringStore;

	private final HttpGateways gateways;

	private final Supplier<Map<String, Integer>> discovery;

	private final Duration settleTime;

	private final Membership membership = new Membership();

	private final ScheduledExecutorService loop = Threads.scheduler("sm-pushgateway");

	private final ExecutorService probes = Threads.cachedPool("sm-pushgateway");

	private final AtomicLong removed = new AtomicLong();

	private final AtomicLong consecutiveFailures = new AtomicLong();

	private volatile @Nullable Shard shard;

	private volatile Map<String, Integer> candidates = Map.of();

	private volatile CleanUp lastCleanUp = new CleanUp(List.of(), 0, 0);

	private GatewayRing lastRing = GatewayRing.EMPTY;

	private long nextCleanUpAt = System.nanoTime();

	private Duration pause;

	/**
	 * Creates a manager that does nothing yet.
	 * @param store the coordination store through which the instances share the set of
	 * gateways
	 * @param prefix the key prefix for all data in the store
	 * @param name the service name of the gateways
	 * @param discovery returns the gateways, host and port each, with their weights;
	 * after an exception nothing changes
	 * @param rest the client for gateways; has timeouts
	 * @param settleTime how long the set must be unchanged before copies are removed, so
	 * that all instances know it
	 */
	public PushgatewayRingManager(CoordinationStore store, String prefix, String name, PushgatewayRouter router,
			Supplier<Map<String, Integer>> discovery, RestClient rest, Duration settleTime) {

		this.router = router;
		this.ringStore = new RingStore(store, prefix, name, router);
		this.discovery = discovery;
		this.gateways = new HttpGateways(rest);
		this.settleTime = settleTime;
		this.pause = settleTime;
	}

	public void start(Duration interval) {
		this.ringStore.start();
		this.loop.scheduleWithFixedDelay(this.ringStore::refresh, REFRESH_INTERVAL.toMillis(),
				REFRESH_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
		this.loop.scheduleWithFixedDelay(this::tickIfLeading, 0, interval.toMillis(), TimeUnit.MILLISECONDS);
	}

	/** Checks the gateways now, because discovery has reported a change. */
	public void wakeUp() {
		if (!this.loop.isShutdown()) {
			this.loop.execute(this::tickIfLeading);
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

	private boolean isLeader() {
		Shard held = this.shard;
		return held != null && ManagedShard.of(held).isValid();
	}

	private void tickIfLeading() {
		try {
			if (this.ringStore.isLoaded() && isLeader()) {
				tick();
			}
			this.consecutiveFailures.set(0);
		}
		catch (RuntimeException ex) {
			// Warn once for each outage, and not on every tick.
			if (this.consecutiveFailures.getAndIncrement() == 0) {
				logger.warn("Could not clean up the Pushgateways. Retrying: {}", ex.getMessage());
			}
		}
	}

	/** Probes all gateways, and then changes the ring or runs a cleanup that is due. */
	private void tick() {
		Map<String, Integer> known = this.discovery.get();
		this.candidates = Map.copyOf(known);
		GatewayRing ring = this.router.ring();
		if (!ring.equals(this.lastRing)) {
			this.lastRing = ring;
			this.nextCleanUpAt = System.nanoTime() + this.settleTime.toNanos();
			this.pause = this.settleTime;
		}
		Set<String> all = new TreeSet<>(known.keySet());
		all.addAll(ring.members().keySet());
		all.addAll(ring.leaving());
		this.membership.probed(probe(all));
		GatewayRing next = this.membership.next(ring, known, cleanJoiningGateways(ring, known));
		if (!next.equals(ring) || this.ringStore.isLost()) {
			this.ringStore.replace(next);
		}
		else if (System.nanoTime() - this.nextCleanUpAt >= 0) {
			removeOutdatedCopies(ring);
		}
	}

	private Map<String, Boolean> probe(Set<String> nodes) {
		Map<String, CompletableFuture<Boolean>> pending = new TreeMap<>();
		nodes.forEach((node) -> pending.put(node,
				CompletableFuture.supplyAsync(() -> this.gateways.isHealthy(node), this.probes)));
		Map<String, Boolean> results = new TreeMap<>();
		pending.forEach((node, result) -> results.put(node, result.join()));
		return results;
	}

	/**
	 * Removes outdated copies from the gateways that are about to join, and returns those
	 * gateways. Afterwards it would be too late, because a copy is never removed from the
	 * gateway that receives its group's pushes.
	 */
	private Set<String> cleanJoiningGateways(GatewayRing ring, Map<String, Integer> known) {
		Set<String> joining = new TreeSet<>(known.keySet());
		joining.removeAll(ring.members().keySet());
		joining.removeIf((node) -> !this.membership.responds(node));
		if (joining.isEmpty()) {
			return Set.of();
		}
		Set<String> involved = new TreeSet<>(joining);
		ring.members().keySet().stream().filter(this.membership::responds).forEach(involved::add);
		for (CleanUp.Removal removal : planCleanUp(involved).removals()) {
			if (joining.contains(removal.node()) && !remove(removal)) {
				return Set.of();
			}
		}
		return joining;
	}

	/**
	 * Runs a cleanup, and schedules the next one. It stops if the ring changes, because a
	 * gateway that should lose a copy may then be receiving that group's pushes.
	 */
	private void removeOutdatedCopies(GatewayRing ring) {
		Set<String> responding = new TreeSet<>(ring.members().keySet());
		responding.addAll(ring.leaving());
		responding.removeIf((node) -> !this.membership.responds(node));
		CleanUp cleanUp = planCleanUp(responding);
		this.lastCleanUp = cleanUp;
		for (CleanUp.Removal removal : cleanUp.removals()) {
			if (!this.router.ring().equals(ring) || !remove(removal)) {
				return;
			}
		}
		boolean settled = cleanUp.misplaced() == 0 && cleanUp.duplicates() == 0;
		this.pause = settled ? SETTLED_PAUSE
				: Collections.min(List.of(this.pause.multipliedBy(2), MAX_UNSETTLED_PAUSE));
		Duration delay = cleanUp.removals().isEmpty() ? this.pause : this.settleTime;
		this.nextCleanUpAt = System.nanoTime() + delay.toNanos();
	}

	private CleanUp planCleanUp(Set<String> nodes) {
		Map<String, List<GroupCopy>> copies = new HashMap<>();
		nodes.forEach((node) -> copies.put(node, this.gateways.groups(node)));
		return CleanUp.of(copies, (group) -> this.router.nodeFor(group).orElse(null));
	}

	/** Removes a copy, unless another instance may own the shard by now. */
	private boolean remove(CleanUp.Removal removal) {
		if (!isLeader()) {
			return false;
		}
		if (!removal.carried().isEmpty()) {
			this.gateways.push(removal.latest(), removal.key(), removal.carried());
		}
		this.gateways.delete(removal.node(), removal.key());
		this.removed.incrementAndGet();
		logger.debug("Removed group {} from {}: {} has a newer copy", removal.key().labels(), removal.node(),
				removal.latest());
		return true;
	}

	public PushgatewayStatus status() {
		GatewayRing ring = this.router.ring();
		Map<String, Integer> known = this.candidates;
		List<PushgatewayStatus.Gateway> list = new ArrayList<>();
		Set<String> all = new TreeSet<>(known.keySet());
		all.addAll(ring.members().keySet());
		all.addAll(ring.leaving());
		for (String node : all) {
			State state = stateOf(node, ring);
			int weight = ring.members().getOrDefault(node, known.getOrDefault(node, 0));
			list.add(new PushgatewayStatus.Gateway(node, state, weight, ring.members().containsKey(node)));
		}
		return new PushgatewayStatus(isLeader(), list, this.lastCleanUp.duplicates(), this.lastCleanUp.misplaced(),
				this.removed.get());
	}

	private static State stateOf(String node, GatewayRing ring) {
		if (ring.members().containsKey(node)) {
			return State.MEMBER;
		}
		return ring.leaving().contains(node) ? State.LEAVING : State.WAITING;
	}

	@Override
	public void close() {
		this.loop.shutdownNow();
		this.probes.shutdownNow();
		this.ringStore.close();
	}

}
