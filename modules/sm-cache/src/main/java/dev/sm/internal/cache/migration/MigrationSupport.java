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
 *
 * @param pool the encoded name of the pool
 * @param rate the maximum number of keys to move per second, or {@code null}
 * @param later schedules tasks on the event loop
 * @param clock returns nanoseconds
 */
public record MigrationSupport(String pool, KeyMover mover, KeyspaceScan scan, @Nullable Integer rate, Executor loop,
		Scheduler later, LongSupplier clock) {

	/**
	 * Starts an asynchronous task on the event loop, and returns a future for its end.
	 */
	CompletableFuture<?> onLoop(Supplier<CompletableFuture<?>> next) {
		return Futures.map(CompletableFuture.supplyAsync(next, this.loop)
			.thenCompose((started) -> started.thenApply((done) -> true)), (done) -> done);
	}

}
