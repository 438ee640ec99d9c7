package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.codec.RedisCodec;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionProvider;

/**
 * Spring Data connection factory that also opens native connections without blocking.
 */
final class NodeConnectionFactory extends LettuceConnectionFactory {

	private final Duration timeout;

	private final OpenChannels channels;

	private @Nullable LettuceConnectionProvider provider;

	NodeConnectionFactory(RedisConfiguration server, LettuceClientConfiguration client, OpenChannels channels) {
		super(server, client);
		this.channels = channels;
		this.timeout = client.getCommandTimeout();
	}

	@Override
	protected LettuceConnectionProvider doCreateConnectionProvider(AbstractRedisClient client, RedisCodec<?, ?> codec) {
		LettuceConnectionProvider created = super.doCreateConnectionProvider(client, codec);
		if (codec instanceof ByteArrayCodec) {
			this.provider = created;
		}
		return created;
	}

	/** Opens a connection that callers share; the factory must have been started. */
	CompletionStage<NodeConnection> connect() {
		return open().thenCompose(this::watch);
	}

	private CompletionStage<NodeConnection> open() {
		if (!isRunning()) {
			return CompletableFuture.failedFuture(new IllegalStateException("the node is closed"));
		}
		return Objects.requireNonNull(this.provider)
			.getConnectionAsync(connectionType())
			.thenApply(NodeConnection::new);
	}

	private CompletionStage<NodeConnection> watch(NodeConnection connection) {
		if (connection.cluster() != null) {
			return CompletableFuture.completedFuture(connection);
		}
		return Heartbeat.start(connection, this.timeout, this::open).thenApply((watched) -> {
			this.channels.add(connection.channel());
			return connection;
		}).whenComplete((watched, error) -> {
			if (error != null) {
				connection.close();
			}
		});
	}

	@SuppressWarnings("unchecked")
	private Class<StatefulConnection<?, ?>> connectionType() {
		Class<?> type = isClusterAware() ? StatefulRedisClusterConnection.class : StatefulRedisConnection.class;
		return (Class<StatefulConnection<?, ?>>) type;
	}

}
