package dev.sm.internal.storage.redis;

import java.util.Set;

import dev.sm.storage.InvalidNodeException;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeFactory;
import dev.sm.storage.NodeStorage;

import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Factory of Redis nodes: {@code redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE]}, and
 * {@code rediss://} with TLS, or {@code
 * redis-sentinel://[[USER]:PASSWORD@]HOST[:PORT][,HOST[:PORT]...][/DATABASE]#PRIMARY} for
 * a primary that Sentinel monitors. Creating a node neither connects nor loads the
 * client.
 * <p>
 * Spring Data Redis configures the client; Lettuce executes the commands. A lost
 * connection is reopened immediately, and a command is only sent again if it is
 * idempotent, or if the server has refused it.
 */
public final class RedisNodeFactory implements NodeFactory {

	@Override
	public Set<String> schemes() {
		return Set.of("redis", "rediss", "redis-sentinel", "rediss-sentinel");
	}

	@Override
	public NodeStorage create(NodeConfig config) {
		return new RedisNode(config, RedisServerSettings.of(config));
	}

	/**
	 * Creates a node for the server, the sentinels or the cluster of an application's
	 * connection factory. The node copies the settings and opens connections of its own.
	 * The factory need not be started, and still belongs to the application. Reads always
	 * go to the primary. A cluster does not support fenced commands.
	 * @param config the id, timeout and guard; other settings come from the factory
	 * @param factory the connection factory, which must be Lettuce's
	 * @throws InvalidNodeException if the factory is not Lettuce's
	 */
	public static NodeStorage ofConnectionFactory(NodeConfig config, RedisConnectionFactory factory) {

		return new RedisNode(config, RedisServerSettings.of(config.id(), factory));
	}

}
