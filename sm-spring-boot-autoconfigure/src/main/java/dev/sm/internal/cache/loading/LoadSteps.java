package dev.sm.internal.cache.loading;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import dev.sm.internal.cache.LoadSettings;
import dev.sm.internal.cache.command.Request;
import dev.sm.internal.cache.node.Scheduler;
import dev.sm.storage.ValueWithTtl;
import org.jspecify.annotations.Nullable;

/**
 * Steps of one load: requests to the node, and the call of the loader.
 *
 * @param loader runs the loader, and completes with the encoded value, or {@code null}
 * @param ttl the TTL of a loaded value
 * @param clock returns nanoseconds
 */
record LoadSteps(LoadRequests requests, Sender sender, Supplier<CompletableFuture<byte @Nullable []>> loader,
		LoadSettings settings, Duration ttl, Scheduler later, LongSupplier clock) {

	private static final CompletableFuture<Boolean> NO = CompletableFuture.completedFuture(false);

	long now() {
		return this.clock.getAsLong();
	}

	CompletableFuture<byte @Nullable []> read() {
		return this.sender.send(this.requests.read());
	}

	CompletableFuture<ValueWithTtl> readWithTtl() {
		return this.sender.send(this.requests.readWithTtl());
	}

	CompletableFuture<@Nullable LoadMetadata> metadata() {
		return this.sender.send(this.requests.metadata());
	}

	CompletableFuture<Boolean> claim() {
		return this.sender.send(this.requests.claim(this.settings.deadline()));
	}

	CompletableFuture<Boolean> nothing() {
		return (this.settings.negativeTtl() != null) ? this.sender.send(this.requests.nothing()) : NO;
	}

	/** Writes a value if the key is still absent. */
	CompletableFuture<Boolean> write(byte[] value, long took) {
		return withMetadata(value, took)
			.thenCompose((withMetadata) -> this.sender.send(this.requests.writeIfAbsent(value, keep())));
	}

	/**
	 * Writes a value if the one that was read is still there, or if the key is absent.
	 */
	CompletableFuture<Boolean> replace(byte[] seen, byte @Nullable [] value, long took) {
		if (value == null) {
			return this.sender.send(this.requests.replace(seen, null, keep()));
		}
		return withMetadata(value, took)
			.thenCompose((withMetadata) -> this.sender.send(this.requests.replace(seen, value, keep())))
			.thenCompose((replaced) -> replaced ? CompletableFuture.completedFuture(true)
					: this.sender.send(this.requests.writeIfAbsent(value, keep())));
	}

	/**
	 * The metadata is written first: a value without it would not be reloaded before it
	 * expires.
	 */
	private CompletableFuture<Boolean> withMetadata(byte[] value, long took) {
		if (!this.settings.storesMetadata()) {
			return NO;
		}
		return this.sender.send(this.requests.writeMetadata(value, took, this.settings.staleTtl(), keep()));
	}

	private Duration keep() {
		return this.ttl.plus(this.settings.staleTtl());
	}

	/** Releases the lease; if that fails, it expires. */
	CompletableFuture<Boolean> release() {
		return this.sender.send(this.requests.release()).exceptionally((failure) -> false);
	}

	/** Releases the lease, and remembers that the loader returned no value. */
	CompletableFuture<Boolean> releaseEmpty() {
		Duration negative = this.settings.negativeTtl();
		return (negative != null) ? this.sender.send(this.requests.remember(negative)).exceptionally((failure) -> false)
				: release();
	}

	/** Sender of requests. */
	interface Sender {

		<R, T> CompletableFuture<T> send(Request<R, T> request);

	}

}
