package dev.sm.internal.services.pushgateway;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

import dev.sm.internal.concurrent.Threads;
import org.jspecify.annotations.Nullable;

/**
 * Finds out for the requests of this proxy where the groups are. A gateway can only list
 * all its groups, so one survey runs at a time, and the last one is kept. Thread-safe.
 * <p>
 * A POST waits for a survey after the proxy has started, after the ring has changed, and
 * when it moves a group. A PUT needs none, but it waits for an earlier POST to its group.
 */
final class Surveys {

	/** Idle threads end by themselves. */
	private static final Executor THREADS = Threads.cachedPool("sm-pushgateway-survey");

	private final PushgatewayRouter router;

	private final HttpGateways gateways;

	private final GroupLocks locks;

	private final Duration settleTime;

	private final AtomicBoolean scheduled = new AtomicBoolean();

	private volatile long dueAtNanos = System.nanoTime();

	private volatile @Nullable Survey last;

	private CompletableFuture<?> running = CompletableFuture.completedFuture(true);

	Surveys(PushgatewayRouter router, HttpGateways gateways, GroupLocks locks, Duration settleTime) {
		this.router = router;
		this.gateways = gateways;
		this.locks = locks;
		this.settleTime = settleTime;
	}

	/** Returns the last survey, unless it is of another topology. */
	@Nullable Survey lastOn(GatewayTopology topology) {
		Survey survey = this.last;
		return (survey != null && survey.topology.equals(topology)) ? survey : null;
	}

	synchronized CompletableFuture<?> startOrJoin() {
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
					this.last = new Survey(topology, startedAtNanos, misplaced,
							inventory.outdated().stream().map(GroupCopy::key).collect(Collectors.toSet()),
							inventory.latest(), unlisted, lasting);
				}
			});
		}
		return this.running;
	}

	/**
	 * Starts a survey in the background when the ring has settled, and the gateways have
	 * had a pause. If it fails, the next call tries again.
	 * @param needed whether the survey is still needed then
	 */
	void schedule(BooleanSupplier needed) {
		if (this.scheduled.compareAndSet(false, true)) {
			long nowNanos = System.nanoTime();
			long delayNanos = Math.max(this.dueAtNanos - nowNanos,
					this.router.topology().settledAtNanos(this.settleTime) - nowNanos);
			CompletableFuture.runAsync(() -> runScheduled(needed),
					CompletableFuture.delayedExecutor(delayNanos, TimeUnit.NANOSECONDS, THREADS));
		}
	}

	private void runScheduled(BooleanSupplier needed) {
		long startNanos = System.nanoTime();
		try {
			if (needed.getAsBoolean()) {
				startOrJoin().join();
			}
		}
		finally {
			this.dueAtNanos = CleanUp.nextListAtNanos(startNanos, this.settleTime);
			this.scheduled.set(false);
		}
	}

	/**
	 * Where the groups were.
	 *
	 * @param misplaced the misplaced groups that this proxy has not moved since
	 * @param outdated the groups with an older copy that the cleanup will delete
	 * @param unlisted the gateways that were away or accepted no connection
	 * @param lasting whether all requests with an earlier ring had ended, except perhaps
	 * those that other proxies had forwarded without a lock
	 */
	record Survey(GatewayTopology topology, long startedAtNanos, Map<GroupKey, GroupCopy> misplaced,
			Set<GroupKey> outdated, Map<GroupKey, GroupCopy> latest, Set<String> unlisted, boolean lasting) {

		boolean startedSince(long nanos) {
			return this.startedAtNanos - nanos >= 0;
		}

	}

}
