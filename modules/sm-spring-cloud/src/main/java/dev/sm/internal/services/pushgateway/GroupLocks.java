package dev.sm.internal.services.pushgateway;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.session.BlockingStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.DigestUtils;

/**
 * Lets one thread of all proxies change a group at a time, and only with the current
 * ring. A gateway has no conditional write, so a move would otherwise undo a concurrent
 * request. A lock is a key in the coordination store, whose value is the time at which it
 * expires. A request for a group that nobody moves gets a pass instead, which only this
 * proxy knows of. Thread-safe.
 */
public final class GroupLocks {

	private static final Logger logger = LoggerFactory.getLogger(GroupLocks.class);

	private static final Duration RETRY_DELAY = Duration.ofMillis(20);

	/** The longest request is a POST that moves its group, in five steps. */
	private static final int TIMEOUTS_UNTIL_EXPIRY = 5;

	/** The threads of this proxy queue here, so that only the first polls the store. */
	private final Map<GroupKey, ReentrantLock> queues = new ConcurrentReferenceHashMap<>();

	private final Map<Thread, Pass> passes = new ConcurrentHashMap<>();

	private final CoordinationStore store;

	private final String ringKey;

	private final String prefix;

	private final PushgatewayRouter router;

	private final Duration timeout;

	/**
	 * Creates the locks for the gateways with a service name.
	 * @param timeout the maximum time of a push, and of the wait for a lock
	 */
	public GroupLocks(CoordinationStore store, String prefix, String name, PushgatewayRouter router, Duration timeout) {
		this.store = store;
		this.ringKey = RingStore.key(prefix, name);
		this.prefix = Keys.child(Keys.child(prefix, "pushgateway-locks"), name);
		this.router = router;
		this.timeout = timeout;
	}

	/**
	 * Admits a request without the store. It does not exclude other requests, but after a
	 * change of the ring, this proxy treats it like a lock.
	 * @param allowed whether the group needs no lock with a topology
	 * @return the pass, or {@code null} if the group needs its lock
	 */
	@Nullable Lock pass(GroupKey group, Predicate<GatewayTopology> allowed) {
		GatewayTopology topology = this.router.topology();
		if (!allowed.test(topology)) {
			return null;
		}
		Thread thread = Thread.currentThread();
		this.passes.put(thread, new Pass(group, topology));
		// Whoever already uses the next ring may have missed this pass.
		if (!topology.equals(this.router.topology())) {
			this.passes.remove(thread);
			return null;
		}
		return new Lock(topology, false, 0, () -> this.passes.remove(thread));
	}

	private boolean hasPassFromBefore(GatewayTopology topology, Predicate<GroupKey> groups) {
		return this.passes.values()
			.stream()
			.anyMatch((pass) -> groups.test(pass.group()) && !pass.topology().equals(topology));
	}

	/**
	 * Waits for the lock of a group.
	 * @throws CoordinationException if it is not free in time, or the store fails
	 */
	Lock lock(GroupKey group) throws InterruptedException {
		long deadlineNanos = System.nanoTime() + this.timeout.toNanos();
		ReentrantLock queue = this.queues.computeIfAbsent(group, (absent) -> new ReentrantLock(true));
		if (!queue.tryLock(this.timeout.toNanos(), TimeUnit.NANOSECONDS)) {
			throw busy();
		}
		try {
			return lockInStore(group, queue, deadlineNanos);
		}
		catch (Throwable ex) {
			queue.unlock();
			throw ex;
		}
	}

	private Lock lockInStore(GroupKey group, ReentrantLock queue, long deadlineNanos) throws InterruptedException {
		String key = Keys.child(this.prefix, DigestUtils.md5DigestAsHex(group.path().getBytes(StandardCharsets.UTF_8)));
		do {
			Entry held = blocking().get(key);
			GatewayTopology topology = this.router.topology();
			if ((held == null || isExpired(held)) && !hasPassFromBefore(topology, group::equals)) {
				long expiresAtEpochMillis = System.currentTimeMillis()
						+ TIMEOUTS_UNTIL_EXPIRY * this.timeout.toMillis();
				CommitResult result = blocking().await(() -> this.store.commit(Transaction.builder()
					.ifUnchanged(key, (held != null) ? held.revision() : 0)
					.ifUnchanged(this.ringKey, topology.revision())
					.put(key, Long.toString(expiresAtEpochMillis))
					.build()));
				if (result.applied()) {
					return new Lock(topology, true, expiresAtEpochMillis - this.timeout.toMillis(),
							() -> unlock(key, result.revision(), queue));
				}
			}
			Thread.sleep(RETRY_DELAY.toMillis());
		}
		while (System.nanoTime() - deadlineNanos < 0);
		throw busy();
	}

	private void unlock(String key, long revision, ReentrantLock queue) {
		try {
			blocking().commit(Transaction.builder().ifUnchanged(key, revision).delete(key).build());
		}
		catch (CoordinationException ex) {
			logger.debug("The lock '{}' stays until it expires", key, ex);
		}
		finally {
			queue.unlock();
		}
	}

	/** Whether a lock or a pass from the time of an earlier ring is still held. */
	boolean isHeldFromBefore(GatewayTopology topology) {
		if (hasPassFromBefore(topology, (group) -> true)) {
			return true;
		}
		boolean allExpired = System.nanoTime() - topology.sinceNanos() > TIMEOUTS_UNTIL_EXPIRY * this.timeout.toNanos();
		return !allExpired && blocking().list(this.prefix)
			.entries()
			.stream()
			.anyMatch((held) -> held.revision() < topology.revision() && !isExpired(held));
	}

	Duration timeout() {
		return this.timeout;
	}

	private static boolean isExpired(Entry held) {
		return Long.parseLong(held.value()) < System.currentTimeMillis();
	}

	private BlockingStore blocking() {
		return BlockingStore.of(this.store, this.timeout, (reason,
				cause) -> new CoordinationException("the coordination store cannot lock the group: " + reason, cause));
	}

	private static CoordinationException busy() {
		return new CoordinationException("another request is changing the group, or this proxy does not know the "
				+ "current Pushgateways yet. If this lasts, raise 'sm.pushgateway.timeout'");
	}

	private record Pass(GroupKey group, GatewayTopology topology) {

	}

	/**
	 * A lock or a pass that the current thread holds.
	 *
	 * @param topology the topology with which it was granted
	 * @param exclusive whether it is a lock
	 */
	record Lock(GatewayTopology topology, boolean exclusive, long lastWriteAtEpochMillis,
			Runnable release) implements AutoCloseable {

		/** Whether a write that begins now ends before the lock expires. */
		boolean allowsWrite() {
			return System.currentTimeMillis() < this.lastWriteAtEpochMillis;
		}

		@Override
		public void close() {
			this.release.run();
		}

	}

}
