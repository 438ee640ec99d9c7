package dev.sm.cache;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ParameterizedTypeReference;
import org.springframework.dao.DataAccessException;

/**
 * The operations of a {@link ShardedTemplate}. Each goes to the node, that is the server,
 * that has its key. A TTL is the time to live, after which a value expires.
 * <p>
 * {@code byte[]} and {@code String} values are stored as they are; all others are
 * encoded, as JSON unless you define a {@link CacheCodec} bean. A {@code null} key or
 * value, or a TTL that is not positive, is rejected with an
 * {@link IllegalArgumentException}. All other failures are reported as a
 * {@link DataAccessException}. No operation waits for a node longer than the pool's
 * timeout. Implementations are thread-safe.
 */
public interface ShardedOperations {

	/**
	 * Reads a value.
	 * @param key the key
	 * @param type the type of the value
	 * @param <T> the type of the value
	 * @return the value, or {@code null} if the key is absent
	 */
	<T> @Nullable T get(String key, Class<T> type);

	/**
	 * Reads a value.
	 * @param key the key
	 * @param type the type of the value
	 * @param <T> the type of the value
	 * @return the value, or {@code null} if the key is absent
	 */
	<T> @Nullable T get(String key, ParameterizedTypeReference<T> type);

	/**
	 * Reads values in parallel, with one request per node.
	 * @param keys the keys
	 * @param type the type of the values
	 * @param <T> the type of the values
	 * @return the values by key, in the order of the keys, without absent keys
	 * @throws PartialResultException if some nodes failed; it contains the results of the
	 * others
	 */
	<T> Map<String, T> multiGet(Collection<String> keys, Class<T> type);

	/**
	 * Reads values in parallel, with one request per node.
	 * @param keys the keys
	 * @param type the type of the values
	 * @param <T> the type of the values
	 * @return the values by key, in the order of the keys, without absent keys
	 * @throws PartialResultException if some nodes failed; it contains the results of the
	 * others
	 */
	<T> Map<String, T> multiGet(Collection<String> keys, ParameterizedTypeReference<T> type);

	/**
	 * Writes a value with the pool's default TTL.
	 * @param key the key
	 * @param value the value
	 */
	void set(String key, Object value);

	/**
	 * Writes a value.
	 * @param key the key
	 * @param value the value
	 * @param ttl its TTL
	 */
	void set(String key, Object value, Duration ttl);

	/**
	 * Writes values in parallel, with one request per node.
	 * @param values the values by key
	 * @param ttl their TTL, or {@code null} for the pool's default
	 * @throws PartialResultException if some nodes failed
	 */
	void multiSet(Map<String, ?> values, @Nullable Duration ttl);

	/**
	 * Writes a value if the key is absent.
	 * @param key the key
	 * @param value the value
	 * @param ttl its TTL, or {@code null} for the pool's default
	 * @return whether it was absent, so that the value was written
	 */
	boolean setIfAbsent(String key, Object value, @Nullable Duration ttl);

	/**
	 * Removes a key, and keeps a {@code getOrLoad} that is loading it, on any instance,
	 * from storing its result. A delete that fails is not repeated, so the key may keep
	 * its value.
	 * @param key the key
	 * @return whether it existed
	 */
	boolean delete(String key);

	/**
	 * Removes a key whose data the current transaction changes. It {@linkplain #delete
	 * deletes} the key now, and again when the transaction has ended, however it ends,
	 * because another caller can load the old data until then. Without a transaction, it
	 * deletes the key once.
	 * <p>
	 * Until the transaction ends, each {@code getOrLoad} of the key on this thread runs
	 * its loader and stores nothing. So the transaction sees its own data, and no other
	 * caller does.
	 * <p>
	 * If the first delete fails, this method throws, which usually rolls the transaction
	 * back. If the second one fails after a commit, the transaction stays committed, and
	 * the caller of the commit gets the exception. Its other keys are still deleted, but
	 * Spring skips later {@code afterCommit} callbacks.
	 * <p>
	 * The instance retries a failed second delete when the node responds again, which may
	 * also remove a newer value. It does not retry an eviction through {@link #fencedBy}.
	 * If the transaction has rolled back, the failure is only logged.
	 * <p>
	 * {@code get} and {@code set} ignore the transaction, so other callers see what you
	 * set before the commit. A transaction with {@code REQUIRES_NEW} deletes its own keys
	 * at its own end. A {@code @TransactionalEventListener} that runs after the
	 * transaction deletes only once, so give it {@code REQUIRES_NEW} if it changes data.
	 * @param key the key
	 */
	void evict(String key);

	/**
	 * Removes keys as {@link #delete} does, on all nodes in parallel.
	 * @param keys the keys
	 * @return the number of keys that existed
	 * @throws PartialResultException if some nodes failed
	 */
	long multiDelete(Collection<String> keys);

	/**
	 * Adds to a number. An absent key counts as 0 and gets the pool's default TTL.
	 * @param key the key
	 * @param delta the number to add
	 * @return the sum
	 */
	long increment(String key, long delta);

	/**
	 * Sets the TTL of a key.
	 * @param key the key
	 * @param ttl its TTL from now on
	 * @return whether the key exists
	 */
	boolean expire(String key, Duration ttl);

	/**
	 * Reads a value, or loads and writes it if the key is absent. Callers on all
	 * instances share one load. The loader always runs on the calling thread.
	 * <p>
	 * <b>This is no lock.</b> In a transaction, or in a request that has used JPA with
	 * open-in-view, a caller waits at most 100 ms for the load of another. Otherwise it
	 * waits through at most two loads that give no value, and no longer than the pool's
	 * {@code load.deadline}. It then runs its own loader. An interrupt ends the wait with
	 * a {@link DataAccessException}.
	 * <p>
	 * If a loader fails, only its own caller gets the exception: an unchecked one as it
	 * is, a checked one in a {@link CacheLoadException}.
	 * <p>
	 * A loaded value is not stored if its caller has given up waiting, if the key is
	 * deleted during the load, or if it then has a value with more than a second left. In
	 * the first two cases, a load of over two seconds is still kept for one second. A
	 * loader may call this method itself. If the current transaction has
	 * {@linkplain #evict evicted} the key, the loader always runs, and nothing is stored.
	 * <p>
	 * A value that is kept for 1 second may be stale. It stays longer if you prolong it
	 * with {@link #expire}, or cache something that you compute from it. A load of more
	 * than 1 hour may count as cancelled, and so may one that outlasts
	 * {@code failover-ttl} while its node is down.
	 * @param key the key
	 * @param type the type of the value
	 * @param ttl the TTL of a loaded value
	 * @param loader returns the value to cache
	 * @param <T> the type of the value
	 * @return the value as the cache reads it back, or {@code null} if the loader
	 * returned none
	 */
	<T> @Nullable T getOrLoad(String key, Class<T> type, Duration ttl, Callable<@Nullable T> loader);

	/**
	 * Reads a value, or loads and writes it if the key is absent. Callers on all
	 * instances share one load. The loader always runs on the calling thread.
	 * <p>
	 * <b>This is no lock.</b> In a transaction, or in a request that has used JPA with
	 * open-in-view, a caller waits at most 100 ms for the load of another. Otherwise it
	 * waits through at most two loads that give no value, and no longer than the pool's
	 * {@code load.deadline}. It then runs its own loader. An interrupt ends the wait with
	 * a {@link DataAccessException}.
	 * <p>
	 * If a loader fails, only its own caller gets the exception: an unchecked one as it
	 * is, a checked one in a {@link CacheLoadException}.
	 * <p>
	 * A loaded value is not stored if its caller has given up waiting, if the key is
	 * deleted during the load, or if it then has a value with more than a second left. In
	 * the first two cases, a load of over two seconds is still kept for one second. A
	 * loader may call this method itself. If the current transaction has
	 * {@linkplain #evict evicted} the key, the loader always runs, and nothing is stored.
	 * <p>
	 * A value that is kept for 1 second may be stale. It stays longer if you prolong it
	 * with {@link #expire}, or cache something that you compute from it. A load of more
	 * than 1 hour may count as cancelled, and so may one that outlasts
	 * {@code failover-ttl} while its node is down.
	 * @param key the key
	 * @param type the type of the value
	 * @param ttl the TTL of a loaded value
	 * @param loader returns the value to cache
	 * @param <T> the type of the value
	 * @return the value as the cache reads it back, or {@code null} if the loader
	 * returned none
	 */
	<T> @Nullable T getOrLoad(String key, ParameterizedTypeReference<T> type, Duration ttl,
			Callable<@Nullable T> loader);

	/**
	 * Lists keys. The stream contains every key that exists during the whole scan at
	 * least once; it is not a snapshot. Keys that are stored on the wrong node or are not
	 * valid UTF-8 are omitted, because they cannot be read. Each page may take the pool's
	 * timeout.
	 * @param prefix the prefix of the keys; empty for all keys
	 * @return the keys, which are read page by page; close the stream after use
	 */
	Stream<String> scan(String prefix);

	/**
	 * Returns the same operations without blocking.
	 * @return the asynchronous operations
	 */
	AsyncShardedOperations async();

	/**
	 * Returns operations with which a former owner of a shard cannot overwrite the values
	 * of the next one. They tell each node the shard's {@linkplain Shard#epoch() epoch}
	 * before they first use it, and the node then rejects writes with an older epoch.
	 * @param shard the shard, whether or not this instance owns it
	 * @return operations whose writes fail with {@link StaleEpochException} once a node
	 * has seen a higher epoch of the shard
	 */
	ShardedOperations fencedBy(Shard shard);

	/**
	 * Returns the node of a key.
	 * @param key the key
	 * @return the node that it is placed on
	 */
	String nodeFor(String key);

}
