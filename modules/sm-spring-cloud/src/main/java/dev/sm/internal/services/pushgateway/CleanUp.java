package dev.sm.internal.services.pushgateway;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the outdated copies of groups, which Prometheus would scrape forever. It runs
 * after each change of the ring, and then from time to time. It never writes metrics, and
 * never deletes the only copy of a group. One thread runs it; any may read its results.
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

	private final PushgatewayRouter router;

	private final HttpGateways gateways;

	private final Duration settleTime;

	private final BooleanSupplier leader;

	private final AtomicLong removed = new AtomicLong();

	private volatile Inventory last = Inventory.NONE;

	private volatile @Nullable GatewayTopology cleaned;

	private @Nullable GatewayTopology attempted;

	private long dueAtNanos;

	/**
	 * Creates a cleanup that does nothing yet.
	 * @param settleTime how long the members must be unchanged before copies are deleted,
	 * so that all proxies know them
	 * @param leader whether this instance may still delete
	 */
	CleanUp(PushgatewayRouter router, HttpGateways gateways, Duration settleTime, BooleanSupplier leader) {
		this.router = router;
		this.gateways = gateways;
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
		if (!settled || (topology.equals(this.attempted) && startNanos - this.dueAtNanos < 0)) {
			return false;
		}
		this.attempted = topology;
		// If this attempt fails, the next one follows after that time.
		this.dueAtNanos = startNanos + this.settleTime.toNanos();
		Inventory inventory = this.gateways.inventory(topology, false).get();
		for (GroupCopy copy : inventory.outdated()) {
			if (topology.replaced().isDone() || !this.leader.getAsBoolean()) {
				return false;
			}
			this.gateways.delete(copy.node(), copy.key());
			this.removed.incrementAndGet();
			logger.debug("Removed an older copy of group {} from {}", copy.key().labels(), copy.node());
		}
		if (topology.replaced().isDone()) {
			return false;
		}
		boolean done = inventory.misplaced().isEmpty() && inventory.duplicates() == 0;
		long endNanos = System.nanoTime();
		this.dueAtNanos = endNanos + Math.max((done ? SETTLED_PAUSE : this.settleTime).toNanos(),
				MIN_PAUSE_FACTOR * (endNanos - startNanos));
		this.last = inventory;
		this.cleaned = topology;
		return true;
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
