package dev.sm.internal.cache.loading;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.command.SingleKeyRequest;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.storage.DecimalNumbers;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeCommand.Resp;
import dev.sm.storage.RespValue;
import dev.sm.storage.TimeToLive;
import org.jspecify.annotations.Nullable;

/**
 * The two scripts with which a load that meets no other caller takes two round trips.
 * Each has the same effect as several steps of {@link Lease} without anything in between,
 * or else no effect. So other callers need not know whether a load uses them.
 * <p>
 * The methods return {@code null}, and send nothing, unless the key and its lease are
 * certain to be on one Redis server.
 */
final class LeaseScripts {

	/** If it is sent again after a lost connection, it recognizes its own lease. */
	private static final byte[] READ_OR_CLAIM = Utf8.bytes("""
			local value = redis.call('GET', KEYS[1])
			if value then return value end
			if redis.call('SET', KEYS[2], ARGV[1], 'NX', 'PX', ARGV[2]) then return 1 end
			return redis.call('GET', KEYS[2]) == ARGV[1] and 1 or 0""");

	/**
	 * Guarantee C4: it stores nothing if an eviction has ended the lease. Redis does not
	 * undo a script that fails, so the checksum is written before the value.
	 */
	private static final byte[] STORE = Utf8.bytes("""
			if redis.call('GET', KEYS[2]) ~= ARGV[1] or redis.call('EXISTS', KEYS[1]) == 1 then return 0 end
			redis.call('SET', KEYS[2], ARGV[2], 'PX', ARGV[3])
			if ARGV[5] == '0' then redis.call('SET', KEYS[1], ARGV[4])
			else redis.call('SET', KEYS[1], ARGV[4], 'PX', ARGV[5]) end
			return 1""");

	private static final byte[] EVAL = Utf8.bytes("EVAL");

	private static final byte[] KEY_COUNT = DecimalNumbers.encode(2);

	private final Pool pool;

	private final byte[] key;

	private final byte[] lease;

	LeaseScripts(Pool pool, byte[] key, byte[] lease) {
		this.pool = pool;
		this.key = key;
		this.lease = lease;
	}

	/**
	 * Reads the value. If there is neither a value nor a lease, it creates the lease.
	 */
	@Nullable CompletableFuture<Read> readOrClaim(PoolOperation operation, byte[] loading, Duration leaseTtl) {
		// It counts as a read, so that a hit is resent after a lost connection.
		return run(operation, READ_OR_CLAIM, false,
				(reply) -> new Read((reply.value() instanceof byte[] value) ? value : null, isTrue(reply)), loading,
				millis(leaseTtl));
	}

	/**
	 * Stores a value and ends its lease, if the lease is unchanged and the key is absent.
	 * @return whether it did
	 */
	@Nullable CompletableFuture<Boolean> store(byte[] loading, byte[] ended, Duration endedTtl, byte[] value,
			@Nullable Duration ttl) {
		return run(PoolOperation.GET_OR_LOAD, STORE, true, LeaseScripts::isTrue, loading, ended, millis(endedTtl),
				value, millis(ttl));
	}

	private static boolean isTrue(RespValue reply) {
		return reply.type() == RespValue.Type.INTEGER && reply.number() == 1;
	}

	private <T> @Nullable CompletableFuture<T> run(PoolOperation operation, byte[] script, boolean writes,
			Function<RespValue, T> result, byte[]... arguments) {
		List<byte[]> words = new ArrayList<>(List.of(EVAL, script, KEY_COUNT, this.key, this.lease));
		Collections.addAll(words, arguments);
		Resp command = new Resp(List.of(words), false, List.of(this.key, this.lease), writes);
		return this.pool.dispatcher()
			.asyncIfDirect(
					new SingleKeyRequest<>(operation, this.pool.keys().original(this.key), this.key, null, command,
							null, (replies) -> result.apply(replies.values().getFirst())),
					PoolNode::isSingleRedisServer);
	}

	private static byte[] millis(@Nullable Duration ttl) {
		return DecimalNumbers.encode((ttl != null) ? TimeToLive.toMillis(ttl) : 0);
	}

	/**
	 * Result of {@link #readOrClaim}.
	 *
	 * @param acquired whether the key has no value, and the caller has its lease
	 */
	record Read(byte @Nullable [] value, boolean acquired) {
	}

}
