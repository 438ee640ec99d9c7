package dev.sm.internal.cache.migration;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import dev.sm.internal.cache.node.Scheduler;
import dev.sm.internal.cache.topology.KeyMover;
import dev.sm.internal.concurrent.Futures;
import org.jspecify.annotations.Nullable;

/**
 * Tools that the jobs of a migration share.
 */
public final class MigrationSupport {

	/** The encoded name of the pool. */
	private final String pool;

	private final KeyMover mover;

	private final KeyspaceScan scan;

	/** The maximum number of keys to move per second, or {@code null}. */
	private final @Nullable Integer rate;

	private final Executor loop;

	/** Schedules tasks on the event loop. */
	private final Scheduler later;

	/** Returns nanoseconds. */
	private final LongSupplier clock;

	public MigrationSupport(String pool, KeyMover mover, KeyspaceScan scan, @Nullable Integer rate, Executor loop,
			Scheduler later, LongSupplier clock) {
		this.pool = pool;
		this.mover = mover;
		this.scan = scan;
		this.rate = rate;
		this.loop = loop;
		this.later = later;
		this.clock = clock;
	}

	String pool() {
		return this.pool;
	}

	KeyMover mover() {
		return this.mover;
	}

	KeyspaceScan scan() {
		return this.scan;
	}

	@Nullable Integer rate() {
		return this.rate;
	}

	Executor loop() {
		return this.loop;
	}

	Scheduler later() {
		return this.later;
	}

	LongSupplier clock() {
		return this.clock;
	}

	/**
	 * Starts an asynchronous task on the event loop, and returns a future for its end.
	 */
	CompletableFuture<?> onLoop(Supplier<CompletableFuture<?>> next) {
		return Futures.map(CompletableFuture.supplyAsync(next, this.loop)
			.thenCompose((started) -> started.thenApply((done) -> true)), (done) -> done);
	}

}
