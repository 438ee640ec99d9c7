package dev.sm.internal.storage.redis;

import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.cluster.api.async.RedisClusterAsyncCommands;
import org.jspecify.annotations.Nullable;

/**
 * Connection that all commands to a node share.
 */
final class NodeConnection {

	private final StatefulConnection<byte[], byte[]> lettuce;

	private final RedisClusterAsyncCommands<byte[], byte[]> commands;

	private volatile long responses;

	private volatile boolean silent;

	@SuppressWarnings("unchecked")
	NodeConnection(StatefulConnection<?, ?> connection) {
		this.lettuce = (StatefulConnection<byte[], byte[]>) connection;
		if (this.lettuce instanceof StatefulRedisClusterConnection<byte[], byte[]> cluster) {
			this.commands = cluster.async();
		}
		else {
			this.commands = ((StatefulRedisConnection<byte[], byte[]>) this.lettuce).async();
		}
	}

	StatefulConnection<byte[], byte[]> lettuce() {
		return this.lettuce;
	}

	RedisClusterAsyncCommands<byte[], byte[]> commands() {
		return this.commands;
	}

	/**
	 * Returns the connection as one to a cluster.
	 * @return the connection, or {@code null} if it is to a single server
	 */
	@Nullable StatefulRedisClusterConnection<byte[], byte[]> cluster() {
		return (this.lettuce instanceof StatefulRedisClusterConnection<byte[], byte[]> cluster) ? cluster : null;
	}

	/** Whether the connection was abandoned because the server no longer responded. */
	boolean silent() {
		return this.silent;
	}

	/** Marks the connection as one whose server no longer responds. */
	void markSilent() {
		this.silent = true;
	}

	/**
	 * Returns the approximate number of responses, which shows whether there were any
	 * since the last check.
	 * @return a number that changes with every response
	 */
	long responses() {
		return this.responses;
	}

	// A lost update does no harm: callers only ask whether the number has changed.
	@SuppressWarnings("NonAtomicVolatileUpdate")
	void countResponse() {
		this.responses++;
	}

}
