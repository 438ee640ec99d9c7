package dev.sm.internal.cache.redis;

import java.util.function.Supplier;

import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.Pool;

import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnection.PipeliningFlushPolicy;

/** Creates the connections of a {@code ShardedRedisConnectionFactory}. Thread-safe. */
public final class PoolConnections implements Supplier<Object> {

	private final Pool pool;

	private final Sender sender;

	private final Planner planner;

	/**
	 * Checks that a pool can execute Redis commands.
	 * @throws IllegalArgumentException unless the pool is sharded and its nodes are Redis
	 */
	public PoolConnections(Pool pool) {
		if (pool.settings().type() == PoolSettings.Type.REPLICATED) {
			throw new IllegalArgumentException("Pool '" + pool.name() + "' is replicated, and cannot repeat Redis"
					+ " commands on its replicas. Give ShardedRedisConnectionFactory a sharded pool");
		}
		for (PoolNode node : Sender.nodes(pool.topology())) {
			String scheme = node.settings().scheme();
			if (!scheme.startsWith("redis") && !scheme.equals("sm-connection-factory")) {
				throw new IllegalArgumentException("Node '" + node.id() + "' of pool '" + pool.name() + "' is not Redis"
						+ " (was '" + scheme + "'). Give ShardedRedisConnectionFactory a pool of Redis nodes");
			}
		}
		this.pool = pool;
		this.sender = new Sender(pool);
		this.planner = new Planner(pool, this.sender);
	}

	@Override
	public RedisConnection get() {
		PoolConnection lettuce = new PoolConnection(new CommandQueue(this.planner, this.sender),
				this.pool.settings().timeout());
		LettuceConnection connection = new LettuceConnection(lettuce, lettuce, lettuce.getTimeout().toMillis(), 0);
		connection.setPipeliningFlushPolicy(PipeliningFlushPolicy.flushOnClose());
		return connection;
	}

}
