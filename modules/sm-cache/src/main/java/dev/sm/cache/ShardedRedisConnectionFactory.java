package dev.sm.cache;

import java.util.function.Supplier;

import dev.sm.internal.cache.connection.RedisConnectionSource;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.dao.InvalidDataAccessResourceUsageException;
import org.springframework.data.redis.connection.RedisClusterConnection;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConnection;

/**
 * Spring Data's connection factory on a pool of Redis nodes, for {@code RedisTemplate},
 * Spring Session and whatever else takes one. Each command goes to the node of its keys,
 * also during a migration, with the pool's prefix, timeout and circuit breakers.
 * <p>
 * The keys of a command, a script or a transaction must have the same hash tag, which is
 * the part of a key that decides its node. Only {@code MGET}, {@code MSET}, {@code DEL},
 * {@code SCAN} and a few others span nodes, and are then not atomic. What cannot be
 * sharded, such as pub/sub, {@code WATCH} and blocking commands, throws
 * {@link InvalidDataAccessApiUsageException}.
 * <p>
 * During a migration, a scan may return an element more than once. A command fails if its
 * key cannot move, for example because the value is too large or the new node is down.
 * <p>
 * Thread-safe; its connections are not. It uses the connections of the pool, so it needs
 * neither to be started nor to be closed.
 */
public class ShardedRedisConnectionFactory implements RedisConnectionFactory {

	private final String pool;

	private final Supplier<?> connections;

	/**
	 * Creates a factory, without a request to a node.
	 * @param template the template of the pool, or a proxy or decorator that returns its
	 * {@link ShardedTemplate#async() async()} unchanged
	 * @throws IllegalArgumentException if the pool is replicated, or has keys on a node
	 * that is not Redis
	 */
	public ShardedRedisConnectionFactory(ShardedTemplate template) {
		this.pool = template.name();
		if (!(template.async() instanceof RedisConnectionSource source)) {
			throw new IllegalArgumentException("The template of pool '" + this.pool
					+ "' does not lead to a pool of sm (was " + template.getClass().getName()
					+ "). Give ShardedRedisConnectionFactory the template from ShardedTemplates");
		}
		this.connections = source.redisConnections();
	}

	@Override
	public RedisConnection getConnection() {
		return (RedisConnection) this.connections.get();
	}

	@Override
	public boolean getConvertPipelineAndTxResults() {
		return true;
	}

	@Override
	public RedisClusterConnection getClusterConnection() {
		throw new InvalidDataAccessApiUsageException("Pool '" + this.pool + "' is not a Redis Cluster");
	}

	@Override
	public RedisSentinelConnection getSentinelConnection() {
		throw new InvalidDataAccessResourceUsageException("Pool '" + this.pool + "' has no connection to sentinels");
	}

	/** Returns {@code null}: connections translate their exceptions themselves. */
	@Override
	public @Nullable DataAccessException translateExceptionIfPossible(RuntimeException ex) {
		return null;
	}

	@Override
	public String toString() {
		return "ShardedRedisConnectionFactory[" + this.pool + "]";
	}

}
