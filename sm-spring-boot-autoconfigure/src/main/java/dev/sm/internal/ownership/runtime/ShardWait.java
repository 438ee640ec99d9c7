package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import dev.sm.internal.concurrent.DaemonThreads;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.ownership.TestPrefix;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardState;
import dev.sm.shard.ShardSpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wait of a test for the shards of its application. It polls, because its caller may be
 * the thread that notifies listeners. Thread-safe.
 *
 * @param timeout the value of {@code sm.coordination.start-timeout}
 */
public record ShardWait(ShardingRuntime runtime, Duration timeout) {

	private static final Logger logger = LoggerFactory.getLogger(ShardWait.class);

	private static final String HANDLER_ADVICE = "Let the handler return: it cannot wait for code that needs its shard";

	private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

	/** How long a reason against an owner must last. It may be from before a restart. */
	private static final Duration PATIENCE = Duration.ofSeconds(2);

	/**
	 * Asks the handler of a service for its shards, and waits until each is held or
	 * cannot be.
	 * @param jobsLoading whether its jobs still lack due times, which prolongs the wait
	 * @throws IllegalStateException if that takes too long
	 */
	public void awaitAll(String service, BooleanSupplier jobsLoading) {
		DefaultShardManager manager = this.runtime.owning(service);
		if (manager == null) {
			return;
		}
		// as in production: outside the caller's transaction
		FutureTask<Boolean> refresh = new FutureTask<>(manager::refresh, true);
		DaemonThreads.create("sm-refresh", refresh).start();
		// the timer logs a failure; a test may yet create the table or stub the method
		if (!Futures.await(refresh, this.timeout) && refresh.cancel(true)) {
			throw late(manager, "its @ShardIds method has not returned", HANDLER_ADVICE);
		}
		await(manager, (id) -> true, () -> false);
		long begun = System.nanoTime();
		while (jobsLoading.getAsBoolean()) {
			if (isOver(begun)) {
				throw late(manager, "the coordination store has not reported the progress of their jobs",
						TestPrefix.CLEANUP_ADVICE);
			}
			LockSupport.parkNanos(POLL_INTERVAL.toNanos());
		}
	}

	/**
	 * Waits until a shard is held, cannot be, or does not exist.
	 * @throws IllegalStateException if that takes too long
	 */
	public void await(String service, String shardId) {
		await(service, shardId, () -> false);
	}

	/**
	 * Waits like {@link #await(String, String)}, unless less is enough for the caller.
	 */
	public void await(String service, String shardId, BooleanSupplier enough) {
		DefaultShardManager manager = this.runtime.owning(service);
		if (manager != null) {
			await(manager, shardId::equals, enough);
		}
	}

	/** Adds a shard in place of a handler that is absent or lists none. */
	public void addIfNoneListed(String service, String shardId) {
		DefaultShardManager manager = this.runtime.owning(service);
		if (manager != null && !manager.hasListedShards() && !manager.storedIds().contains(shardId)
				&& manager.describe().shards().stream().noneMatch((shard) -> shard.id().equals(shardId))) {
			try {
				manager.ensure(List.of(ShardSpec.of(shardId)));
			}
			catch (IllegalArgumentException ex) {
				// no handler could list this id
			}
		}
	}

	private void await(DefaultShardManager manager, Predicate<String> wanted, BooleanSupplier enough) {
		long begun = System.nanoTime();
		long expectedAt = begun;
		while (!enough.getAsBoolean()) {
			ServiceDescription service = manager.describe();
			List<ShardInfo> missing = service.shards()
				.stream()
				.filter((shard) -> wanted.test(shard.id()) && shard.state() != ShardState.HELD)
				.toList();
			long now = System.nanoTime();
			if (missing.stream().anyMatch(ShardWait::isExpected) || !isCurrent(service, manager, wanted)) {
				expectedAt = now;
			}
			else if (missing.isEmpty()) {
				return;
			}
			else if (now - expectedAt > PATIENCE.toNanos()) {
				logger.warn("The test goes on without {} shards of service '{}': {}", missing.size(), manager.service(),
						describe(missing.get(0)));
				return;
			}
			if (isOver(begun)) {
				throw late(manager,
						missing.isEmpty() ? "the coordination store has not reported them" : describe(missing.get(0)),
						missing.stream().allMatch((shard) -> shard.state() == ShardState.UNPLACED)
								? TestPrefix.CLEANUP_ADVICE : HANDLER_ADVICE);
			}
			LockSupport.parkNanos(POLL_INTERVAL.toNanos());
		}
	}

	private boolean isOver(long begun) {
		return System.nanoTime() - begun > this.timeout.toNanos() || Thread.currentThread().isInterrupted();
	}

	private static boolean isExpected(ShardInfo shard) {
		return (shard.state() == ShardState.UNPLACED) ? shard.reason().isEmpty()
				: shard.state() != ShardState.QUARANTINED;
	}

	/**
	 * Whether a description has this instance, and so its single jobs, and all stored
	 * shards.
	 */
	private boolean isCurrent(ServiceDescription service, DefaultShardManager manager, Predicate<String> wanted) {
		Set<String> known = service.shards().stream().map(ShardInfo::id).collect(Collectors.toSet());
		return service.participants().stream().anyMatch((each) -> each.id().equals(this.runtime.participantId()))
				&& manager.storedIds().stream().filter(wanted).allMatch(known::contains);
	}

	private static String describe(ShardInfo shard) {
		return "shard '" + shard.id() + "' is " + shard.state()
				+ (shard.reason().isEmpty() ? "" : " (" + shard.reason() + ")");
	}

	private IllegalStateException late(DefaultShardManager manager, String reason, String advice) {
		return new IllegalStateException("The test waited " + this.timeout.toMillis() + " ms for the " + manager
				+ ", but " + reason + ". " + advice + ". Or raise 'sm.coordination.start-timeout'");
	}

}
