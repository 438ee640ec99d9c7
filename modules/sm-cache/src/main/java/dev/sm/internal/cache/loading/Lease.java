package dev.sm.internal.cache.loading;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.zip.CRC32C;

import dev.sm.internal.cache.Operation;
import dev.sm.internal.cache.command.Request;
import dev.sm.internal.cache.pool.FailoverPool;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.storage.ByteArrays;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.Fence;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyValue;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.ValueWithTtl;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.util.StringUtils;

/**
 * The right to store a loaded value of one key. A lease is stored as a key of its own, on
 * the node of the key that it belongs to, or on one chosen node of a replicated pool. A
 * node changes only one key atomically, so it cannot check the lease while it writes the
 * value. Instead, loads and evictions coordinate through the lease's state:
 * <ul>
 * <li><i>loading</i>: the owner's loader is running. An eviction ends the lease, so that
 * the value is not stored.
 * <li><i>storing</i>: the owner is writing the value. An eviction waits for that.
 * <li><i>nothing</i>: the loader returned no value (negative caching).
 * <li><i>ended</i>: the lease is free. It stays for the pool's timeout, so that an
 * eviction in progress still sees that there was a load.
 * </ul>
 * Each state except <i>nothing</i> includes the checksum of the last value that a load
 * has stored, by which an eviction can tell that value from a later write.
 * <p>
 * A loader may hang, and its instance may crash. So each time that the load's deadline
 * has passed, one more caller <i>joins</i> the lease and runs its own loader. The first
 * result is stored. If that caller took the lease away, a loader that is always slow
 * would keep its key out of the cache. One object makes at most one claim. Thread-safe.
 */
final class Lease {

	/** Stands in for the checksum if no load has stored a value lately. */
	static final String NO_VALUE = "-";

	/** Stands in for the checksum if a load may have stored an unknown value. */
	static final String ANY_VALUE = "*";

	private static final Logger logger = LoggerFactory.getLogger(Lease.class);

	/**
	 * The TTL of a lease while it is loading. What remains of it shows the load's age.
	 */
	private static final Duration LOADING_TTL = Duration.ofHours(1);

	/** The TTL of a value that is stored without the lease, and so may be outdated. */
	private static final Duration BRIEF_TTL = Duration.ofSeconds(1);

	private static final String LOADING = "loading ";

	private static final String STORING = "storing ";

	private static final byte[] NOTHING = Utf8.bytes("nothing");

	private static final String ENDED = "ended ";

	private static final Duration STORE_POLL_INTERVAL = Duration.ofMillis(5);

	private final Pool pool;

	private final byte[] key;

	private final @Nullable Fence fence;

	private final byte[] name;

	/** The number of failovers that the pool had seen when this object was created. */
	private final int replacements;

	private final CompletableFuture<Boolean> finished = new CompletableFuture<>();

	/** Identifies the load. All callers that have joined the lease use the same text. */
	private volatile String owner;

	private volatile @Nullable String otherOwner;

	private volatile String checksum = NO_VALUE;

	/**
	 * @param key the key of the value, as nodes store it
	 */
	Lease(Pool pool, byte[] key, @Nullable Fence fence) {
		this.pool = pool;
		this.key = key;
		this.fence = fence;
		this.name = nameOf(key);
		this.replacements = pool.dispatcher().replacements();
		this.owner = pool.dispatcher().unique();
	}

	static String checksumOf(byte[] value) {
		CRC32C crc = new CRC32C();
		crc.update(value);
		return Long.toHexString(crc.getValue());
	}

	static byte[] nameOf(byte[] key) {
		return ByteArrays.concat(Utf8.bytes(ReservedKeys.LEASE), key);
	}

	/** Acquires the lease if it is free, or joins it if its load is past the deadline. */
	CompletableFuture<Claim> claim() {
		return send(new NodeCommand.PutIfAbsent(new KeyValue(this.name, content(LOADING)), leaseTtl(), this.fence))
			.thenCompose((absent) -> absent ? done(Claim.ACQUIRED)
					: send(new NodeCommand.GetWithTtl(this.name)).thenCompose(this::claimFrom))
			.whenComplete((claim, failure) -> {
				if (failure != null) {
					// The claim may have succeeded although its response was lost. Others
					// would then have to wait until the deadline.
					release();
				}
				else if (claim == Claim.ACQUIRED) {
					warnAtDeadline();
				}
			});
	}

	private CompletableFuture<Claim> claimFrom(ValueWithTtl lease) {
		byte[] content = lease.value();
		if (content == null) {
			return done(Claim.TAKEN);
		}
		if (Arrays.equals(content, NOTHING)) {
			return done(Claim.NOTHING);
		}
		this.checksum = checksumIn(content);
		boolean joins = Utf8.text(content).startsWith(LOADING)
				&& leaseTtl().minusMillis(lease.remaining()).compareTo(deadline()) >= 0;
		if (joins) {
			this.owner = ownerIn(content);
		}
		if (joins || Utf8.text(content).startsWith(ENDED)) {
			return compareAndSet(content, content(LOADING), leaseTtl())
				.thenApply((mine) -> mine ? Claim.ACQUIRED : Claim.TAKEN);
		}
		this.otherOwner = ownerIn(content);
		return done(Claim.TAKEN);
	}

	/**
	 * Identifies the load that had the lease after a claim. Returns {@code null} if the
	 * lease changed hands during the claim.
	 */
	@Nullable String ownerAfter(Claim claim) {
		return (claim == Claim.TAKEN) ? this.otherOwner : this.owner;
	}

	private void warnAtDeadline() {
		this.pool.dispatcher()
			.unlessDone(this.finished, deadline().toNanos(),
					() -> logger.warn(
							"A load in pool '{}' has run for {}ms, so other callers of its key now load for themselves."
									+ " If loads take that long, raise the pool's 'load.deadline'",
							this.pool.name(), deadline().toMillis()));
	}

	CompletableFuture<byte @Nullable []> value() {
		return read(this.key);
	}

	/**
	 * Ends the load with its result.
	 * @return whether the result counts: the load still had the lease, and nobody has
	 * written the key meanwhile
	 */
	CompletableFuture<Boolean> store(byte @Nullable [] value, @Nullable Duration ttl) {
		if (this.replacements != this.pool.dispatcher().replacements()) {
			// There was a failover during the load. An eviction may have looked for this
			// lease on another node and missed it, so the value may be outdated.
			return release().thenApply((released) -> false);
		}
		this.finished.complete(true);
		if (value == null) {
			Duration negativeTtl = this.pool.settings().load().negativeTtl();
			return (negativeTtl != null) ? compareAndSet(content(LOADING), NOTHING, negativeTtl)
					: end(content(LOADING), this.checksum);
		}
		Duration storeTimeout = this.pool.settings().timeout().multipliedBy(2);
		return compareAndSet(content(LOADING), content(STORING), storeTimeout)
			.thenCompose((mine) -> mine ? write(value, ttl) : done(false))
			.whenComplete((stored, failure) -> {
				if (failure != null) {
					end(content(STORING), ANY_VALUE);
				}
			});
	}

	/**
	 * Stores a value for at most a second, if the key has none. It needs no claim, so no
	 * eviction can prevent it. Never fails, because the caller has its value anyway.
	 */
	CompletableFuture<Boolean> storeBriefly(byte[] value, @Nullable Duration ttl) {
		return putIfAbsent(value, isBrief(ttl) ? ttl : BRIEF_TTL).exceptionally((failure) -> false);
	}

	private CompletableFuture<Boolean> write(byte[] value, @Nullable Duration ttl) {
		return putIfAbsent(value, ttl)
			.thenCompose((written) -> (written || isBrief(ttl)) ? done(written) : replaceBriefValue(value, ttl))
			.thenCompose((written) -> {
				if (!written) {
					return end(content(STORING), this.checksum).thenApply((inTime) -> false);
				}
				return end(content(STORING), checksumOf(value))
					.thenCompose((inTime) -> inTime ? done(true) : undoWrite(value));
			});
	}

	private CompletableFuture<Boolean> putIfAbsent(byte[] value, @Nullable Duration ttl) {
		return send(new NodeCommand.PutIfAbsent(new KeyValue(this.key, value), ttl, this.fence));
	}

	/**
	 * Replaces a value that expires within a second. Otherwise the {@link #storeBriefly
	 * brief value} of an outdated load would keep the right one out of the cache.
	 */
	private CompletableFuture<Boolean> replaceBriefValue(byte[] value, @Nullable Duration ttl) {
		return send(new NodeCommand.GetWithTtl(this.key)).thenCompose((present) -> {
			byte[] expected = present.value();
			if (expected == null || present.remaining() == KeyCopy.NEVER
					|| !isBrief(Duration.ofMillis(present.remaining()))) {
				return done(false);
			}
			return send(new NodeCommand.Replace(this.key, expected, value, ttl, this.fence));
		});
	}

	private static boolean isBrief(@Nullable Duration ttl) {
		return ttl != null && ttl.compareTo(BRIEF_TTL) <= 0;
	}

	/**
	 * Deletes the value that was just written, because the lease had already expired, as
	 * after a long pause. An eviction may have stopped waiting for the write by then.
	 */
	private CompletableFuture<Boolean> undoWrite(byte[] value) {
		return send(new NodeCommand.Replace(this.key, value, null, null, this.fence)).thenApply((removed) -> false);
	}

	/** Ends the load without a result. Never fails, because others can also join it. */
	CompletableFuture<Boolean> release() {
		this.finished.complete(true);
		return end(content(LOADING), this.checksum).exceptionally((failure) -> false);
	}

	/**
	 * Cancels the load that had the lease, and completes when it can no longer store a
	 * value.
	 * @param seen the content of the lease, as the eviction has read it
	 * @return the checksum of the value that loads may have stored until then
	 */
	CompletableFuture<String> cancel(byte[] seen) {
		String content = Utf8.text(seen);
		if (content.startsWith(STORING)) {
			CompletableFuture<Boolean> stored = new CompletableFuture<>();
			awaitChange(seen, stored);
			return stored.thenApply((changed) -> ANY_VALUE);
		}
		String checksum = checksumIn(seen);
		if (content.startsWith(LOADING)) {
			// If the lease has changed since it was read, the load may have gone on to
			// "storing" or "nothing". These are then cancelled in turn.
			byte[] storing = content(STORING, ownerIn(seen), checksum);
			return end(seen, checksum).thenCompose((ended) -> ended ? done(checksum)
					: cancel(storing).thenCompose((stored) -> cancel(NOTHING)).thenApply((cancelled) -> ANY_VALUE));
		}
		// After "nothing" there is no loaded value to delete, because a loader only runs
		// if the key is absent.
		return Arrays.equals(seen, NOTHING) ? end(NOTHING, NO_VALUE).thenApply((ended) -> NO_VALUE) : done(checksum);
	}

	private void awaitChange(byte[] seen, CompletableFuture<Boolean> changed) {
		read(this.name).whenComplete((content, failure) -> {
			if (failure != null) {
				changed.completeExceptionally(failure);
			}
			else if (Arrays.equals(content, seen)) {
				this.pool.dispatcher().later(STORE_POLL_INTERVAL.toNanos(), () -> awaitChange(seen, changed));
			}
			else {
				changed.complete(true);
			}
		});
	}

	private CompletableFuture<Boolean> end(byte[] expected, String checksum) {
		return compareAndSet(expected, Utf8.bytes(ENDED + checksum), this.pool.settings().timeout());
	}

	private CompletableFuture<Boolean> compareAndSet(byte[] expected, byte[] content, Duration ttl) {
		return send(new NodeCommand.Replace(this.name, expected, content, ttl, this.fence));
	}

	private CompletableFuture<byte @Nullable []> read(byte[] stored) {
		return send(NodeCommand.Get.of(stored)).thenApply((values) -> values.get(0));
	}

	private <R> CompletableFuture<R> send(NodeCommand<R> command) {
		return this.pool.dispatcher()
			.async(new Request<>(Operation.GET_OR_LOAD, Utf8.text(this.key), this.key, null, command, this.fence,
					Function.identity()));
	}

	private Duration leaseTtl() {
		FailoverPool failover = this.pool.dispatcher().failover();
		return (failover != null) ? failover.capped(this.pool.topology().owner(this.key), LOADING_TTL) : LOADING_TTL;
	}

	private Duration deadline() {
		return this.pool.settings().load().deadline();
	}

	private static <T> CompletableFuture<T> done(T value) {
		return CompletableFuture.completedFuture(value);
	}

	private byte[] content(String state) {
		return content(state, this.owner, this.checksum);
	}

	private static byte[] content(String state, String owner, String checksum) {
		return Utf8.bytes(state + owner + " " + checksum);
	}

	private static String ownerIn(byte[] content) {
		String[] words = Utf8.text(content).split(" ", -1);
		return words[Math.max(0, words.length - 2)];
	}

	private static String checksumIn(byte[] content) {
		return StringUtils.unqualify(Utf8.text(content), ' ');
	}

	/** Result of a claim. */
	enum Claim {

		ACQUIRED, TAKEN,

		/** The last loader returned no value, and the pool still remembers that. */
		NOTHING

	}

}
