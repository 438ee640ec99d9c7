package dev.sm.internal.cache.redis;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.Pool;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnection.PipeliningFlushPolicy;

/** Creates the connections of a {@code ShardedRedisConnectionFactory}. Thread-safe. */
public final class PoolConnections implements Supplier<Object> {

	private static final Logger logger = LoggerFactory.getLogger(PoolConnections.class);

	private final Pool pool;

	private final Sender sender;

	private final CommandPlanner planner;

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
			if (!node.settings().isRedis()) {
				throw new IllegalArgumentException("Node '" + node.id() + "' of pool '" + pool.name() + "' is not Redis"
						+ " (was '" + node.settings().scheme()
						+ "'). Give ShardedRedisConnectionFactory a pool of Redis nodes");
			}
		}
		warnOfUnusedSettings(pool.settings());
		this.pool = pool;
		this.sender = new Sender(pool);
		this.planner = new CommandPlanner(pool, this.sender);
	}

	/**
	 * Redis commands are sent as they are, so settings that concern values do not apply.
	 */
	private static void warnOfUnusedSettings(PoolSettings pool) {
		Map<String, @Nullable Object> settings = new LinkedHashMap<>();
		settings.put("default-ttl", pool.defaultTtl());
		settings.put("values.max-size", pool.values().maxBytes());
		settings.put("values.compress-above", pool.values().compressAbove());
		settings.put("near-cache", pool.near());
		settings.put("failover-pool", pool.failover());
		settings.values().removeIf(Objects::isNull);
		if (!settings.isEmpty()) {
			logger.warn(
					"The settings {} of pool '{}' do not apply to the commands of a ShardedRedisConnectionFactory, such as those of RedisTemplate",
					settings.keySet(), pool.name());
		}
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
