package dev.sm.internal.cache.loading;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.zip.CRC32C;

import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.command.SingleKeyRequest;
import dev.sm.internal.cache.loading.LeaseScripts.Read;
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
 * The right to store the loaded value of one key. A lease is stored as a separate key, on
 * the same node as the value, or on one chosen node of a replicated pool. In general, a
 * node changes only one key atomically, so it cannot check the lease while it writes the
 * value. Instead, loads and evictions coordinate through the state of the lease:
 * <ul>
 * <li><i>loading</i>: the loader of the lease's owner is running. An eviction ends the
 * lease, so that the loaded value is not stored.
 * <li><i>storing</i>: the owner is writing the value. An eviction waits for the write.
 * <li><i>nothing</i>: the loader returned no value (negative caching).
 * <li><i>ended</i>: the lease is free. It remains stored for the pool's timeout, so that
 * an eviction in progress can still see that there was a load.
 * </ul>
 * Each state except <i>nothing</i> includes the checksum of the last value that a load
 * has stored. An eviction uses the checksum to distinguish that value from a later write.
 * <p>
 * A loader may hang, or its instance may crash. Therefore, each time the load's deadline
 * passes, one more caller <i>joins</i> the lease and runs its own loader. The first
 * result is stored. If the new caller took over the lease instead of sharing it, a loader
 * that is always slow could never store its value.
 * <p>
 * A single Redis server can change both keys atomically, so {@link LeaseScripts} combine
 * the steps of the usual case there.
 * <p>
 * Each {@code Lease} object makes at most one claim. Thread-safe.
 */
final class Lease {

	/** The placeholder for the checksum if no load has stored a value recently. */
	static final String NO_VALUE = "-";

	/** The placeholder for the checksum if a load may have stored an unknown value. */
	static final String ANY_VALUE = "*";

	private static final Logger logger = LoggerFactory.getLogger(Lease.class);

	/**
	 * The TTL of a lease in the state "loading". Other callers compute the age of the
	 * load from the remaining TTL.
	 */
	private static final Duration LOADING_TTL = Duration.ofHours(1);

	/** The maximum TTL of a value that is stored without the lease and may be stale. */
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

	/** Is {@code null} under a fence, which the scripts do not check. */
	private final @Nullable LeaseScripts scripts;

	/** The number of failovers that the pool had seen when this object was created. */
	private final int replacements;

	private final CompletableFuture<Boolean> finished = new CompletableFuture<>();

	/** The id of the load. All callers that have joined the lease use the same id. */
	private volatile String owner;

	private volatile @Nullable String otherOwner;

	private volatile String checksum = NO_VALUE;

	/** The outcome of a script that has decided the claim, and so has read the value. */
	private volatile @Nullable Read readWithClaim;

	/**
	 * @param key the key of the value, as nodes store it
	 */
	Lease(Pool pool, byte[] key, @Nullable Fence fence) {
		this.pool = pool;
		this.key = key;
		this.fence = fence;
		this.name = nameOf(key);
		this.scripts = (fence == null) ? new LeaseScripts(pool, key, this.name) : null;
		this.replacements = pool.dispatcher().replacements();
		this.owner = pool.dispatcher().nextUniqueName();
	}

	static String checksumOf(byte[] value) {
		CRC32C crc = new CRC32C();
		crc.update(value);
		return Long.toHexString(crc.getValue());
	}

	static byte[] nameOf(byte[] key) {
		return ByteArrays.concat(Utf8.bytes(ReservedKeys.LEASE), key);
	}

	/**
	 * Reads the value, and acquires the lease in the same round trip if the key has
	 * neither a value nor a lease.
	 * @return the outcome, or {@code null} if the node cannot do this
	 */
	@Nullable CompletableFuture<Read> readOrClaim() {
		CompletableFuture<Read> sent = sendReadOrClaim(PoolOperation.GET);
		return (sent != null)
				? sent.whenComplete((read, failure) -> afterClaim(failure == null && read.acquired(), failure)) : null;
	}

	private @Nullable CompletableFuture<Read> sendReadOrClaim(PoolOperation operation) {
		return (this.scripts != null) ? this.scripts.readOrClaim(operation, content(LOADING), LOADING_TTL) : null;
	}

	/**
	 * Acquires the lease if it is free, or joins the current load if that load has
	 * exceeded its deadline.
	 */
	CompletableFuture<Claim> claim() {
		return create()
			.thenCompose((created) -> (created || this.readWithClaim != null)
					? completed(created ? Claim.ACQUIRED : Claim.TAKEN)
					: send(new NodeCommand.GetWithTtl(this.name)).thenCompose(this::claimFrom))
			.whenComplete((claim, failure) -> afterClaim(claim == Claim.ACQUIRED, failure));
	}

	/** Creates the lease if there is none, and returns whether it did. */
	private CompletableFuture<Boolean> create() {
		CompletableFuture<Read> sent = sendReadOrClaim(PoolOperation.GET_OR_LOAD);
		if (sent == null) {
			return send(new NodeCommand.PutIfAbsent(new KeyValue(this.name, content(LOADING)), leaseTtl(), this.fence));
		}
		return sent.thenApply((read) -> {
			this.readWithClaim = (read.acquired() || read.value() != null) ? read : null;
			return read.acquired();
		});
	}

	private void afterClaim(boolean acquired, @Nullable Throwable failure) {
		if (failure != null) {
			// The claim may have succeeded although its response was lost. Release the
			// lease, or other callers would wait until the deadline.
			release();
		}
		else if (acquired) {
			scheduleDeadlineWarning();
		}
	}

	private CompletableFuture<Claim> claimFrom(ValueWithTtl lease) {
		byte[] content = lease.value();
		if (content == null) {
			return completed(Claim.TAKEN);
		}
		if (Arrays.equals(content, NOTHING)) {
			return completed(Claim.NOTHING);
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
		return completed(Claim.TAKEN);
	}

	/**
	 * Returns the id of the load that held the lease after the given claim, or {@code
	 * null} if the owner of the lease changed during the claim.
	 */
	@Nullable String ownerAfter(Claim claim) {
		return (claim == Claim.TAKEN) ? this.otherOwner : this.owner;
	}

	private void scheduleDeadlineWarning() {
		this.pool.dispatcher()
			.unlessDone(this.finished, deadline().toNanos(),
					() -> logger.warn(
							"A load in pool '{}' has run for {}ms, so other callers of its key now load for themselves."
									+ " If loads take that long, raise the pool's 'load.deadline'",
							this.pool.name(), deadline().toMillis()));
	}

	/** Returns the value that the key has at the time of the claim, or later. */
	CompletableFuture<byte @Nullable []> readValue() {
		Read read = this.readWithClaim;
		return (read != null) ? CompletableFuture.<byte @Nullable []>completedFuture(read.value()) : read(this.key);
	}

	/**
	 * Ends the load and stores its result.
	 * @return whether the result is valid, which means that the load still held the lease
	 * and that no other caller has written the key in the meantime
	 */
	CompletableFuture<Boolean> store(byte @Nullable [] value, @Nullable Duration ttl) {
		if (this.replacements != this.pool.dispatcher().replacements()) {
			// There was a failover during the load. An eviction may have looked for this
			// lease on another node and missed it, so the value may be stale.
			return release().thenApply((released) -> false);
		}
		this.finished.complete(true);
		if (value == null) {
			Duration negativeTtl = this.pool.settings().load().negativeTtl();
			return (negativeTtl != null) ? compareAndSet(content(LOADING), NOTHING, negativeTtl)
					: end(content(LOADING), this.checksum);
		}
		CompletableFuture<Boolean> sent = (this.scripts != null) ? this.scripts.store(content(LOADING),
				ended(checksumOf(value)), this.pool.settings().timeout(), value, ttl) : null;
		return (sent == null) ? storeInSteps(value, ttl)
				: sent.thenCompose((stored) -> stored ? completed(true) : storeInSteps(value, ttl));
	}

	private CompletableFuture<Boolean> storeInSteps(byte[] value, @Nullable Duration ttl) {
		Duration storeTimeout = this.pool.settings().timeout().multipliedBy(2);
		// Guarantee C4: if an eviction has ended the lease, this compare-and-set fails.
		// Otherwise the load would store data that it read before the eviction.
		return compareAndSet(content(LOADING), content(STORING), storeTimeout)
			.thenCompose((mine) -> mine ? write(value, ttl) : completed(false))
			.whenComplete((stored, failure) -> {
				if (failure != null) {
					end(content(STORING), ANY_VALUE);
				}
			});
	}

	/**
	 * Stores a value for at most 1 second if the key is absent. This does not require the
	 * lease, so an eviction cannot prevent the write. The returned future never fails,
	 * because the caller can use its loaded value even if the write fails.
	 */
	CompletableFuture<Boolean> storeBriefly(byte[] value, @Nullable Duration ttl) {
		return putIfAbsent(value, isBrief(ttl) ? ttl : BRIEF_TTL).exceptionally((failure) -> false);
	}

	private CompletableFuture<Boolean> write(byte[] value, @Nullable Duration ttl) {
		return putIfAbsent(value, ttl)
			.thenCompose((written) -> (written || isBrief(ttl)) ? completed(written) : replaceBriefValue(value, ttl))
			.thenCompose((written) -> {
				if (!written) {
					return end(content(STORING), this.checksum).thenApply((inTime) -> false);
				}
				return end(content(STORING), checksumOf(value))
					.thenCompose((inTime) -> inTime ? completed(true) : undoWrite(value));
			});
	}

	private CompletableFuture<Boolean> putIfAbsent(byte[] value, @Nullable Duration ttl) {
		return send(new NodeCommand.PutIfAbsent(new KeyValue(this.key, value), ttl, this.fence));
	}

	/**
	 * Replaces the current value if it expires within 1 second. Otherwise the
	 * {@link #storeBriefly short-lived value} of a stale load would prevent the
	 * up-to-date value from being cached.
	 */
	private CompletableFuture<Boolean> replaceBriefValue(byte[] value, @Nullable Duration ttl) {
		return send(new NodeCommand.GetWithTtl(this.key)).thenCompose((present) -> {
			byte[] expected = present.value();
			if (expected == null || present.remaining() == KeyCopy.NEVER
					|| !isBrief(Duration.ofMillis(present.remaining()))) {
				return completed(false);
			}
			return send(new NodeCommand.Replace(this.key, expected, value, ttl, this.fence));
		});
	}

	private static boolean isBrief(@Nullable Duration ttl) {
		return ttl != null && ttl.compareTo(BRIEF_TTL) <= 0;
	}

	/**
	 * Deletes the value that was just written. This is necessary if the lease expired
	 * before the write completed, for example during a long GC pause, because an eviction
	 * may have stopped waiting for the write.
	 */
	private CompletableFuture<Boolean> undoWrite(byte[] value) {
		return send(new NodeCommand.Replace(this.key, value, null, null, this.fence)).thenApply((removed) -> false);
	}

	/**
	 * Ends the load without a result. The returned future never fails: if the lease
	 * cannot be released, another caller joins it after the deadline.
	 */
	CompletableFuture<Boolean> release() {
		this.finished.complete(true);
		return end(content(LOADING), this.checksum).exceptionally((failure) -> false);
	}

	/**
	 * Cancels the load that holds the lease. The returned future completes when that load
	 * can no longer store a value.
	 * @param seen the content of the lease that the eviction has read
	 * @return the checksum of the value that a load may have stored before the
	 * cancellation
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
			// If the lease has changed since it was read, the load may have advanced to
			// the state "storing" or "nothing". In that case, cancel both states in turn.
			byte[] storing = content(STORING, ownerIn(seen), checksum);
			return end(seen, checksum).thenCompose((ended) -> ended ? completed(checksum)
					: cancel(storing).thenCompose((stored) -> cancel(NOTHING)).thenApply((cancelled) -> ANY_VALUE));
		}
		// In the state "nothing", there is no loaded value to delete, because a loader
		// runs only if the key is absent.
		return Arrays.equals(seen, NOTHING) ? end(NOTHING, NO_VALUE).thenApply((ended) -> NO_VALUE)
				: completed(checksum);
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
		return compareAndSet(expected, ended(checksum), this.pool.settings().timeout());
	}

	private static byte[] ended(String checksum) {
		return Utf8.bytes(ENDED + checksum);
	}

	private CompletableFuture<Boolean> compareAndSet(byte[] expected, byte[] content, Duration ttl) {
		return send(new NodeCommand.Replace(this.name, expected, content, ttl, this.fence));
	}

	private CompletableFuture<byte @Nullable []> read(byte[] stored) {
		return send(NodeCommand.Get.of(stored)).thenApply((values) -> values.get(0));
	}

	private <R> CompletableFuture<R> send(NodeCommand<R> command) {
		return this.pool.dispatcher()
			.async(new SingleKeyRequest<>(PoolOperation.GET_OR_LOAD, this.pool.keys().original(this.key), this.key,
					null, command, this.fence, Function.identity()));
	}

	private Duration leaseTtl() {
		FailoverPool failover = this.pool.dispatcher().failover();
		return (failover != null) ? failover.capped(this.pool.topology().owner(this.key), LOADING_TTL) : LOADING_TTL;
	}

	private Duration deadline() {
		return this.pool.settings().load().deadline();
	}

	private static <T> CompletableFuture<T> completed(T value) {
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

		/** The last loader returned no value, and that result is still cached. */
		NOTHING

	}

}
