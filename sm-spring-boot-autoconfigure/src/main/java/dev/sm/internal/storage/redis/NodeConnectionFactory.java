package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.Futures;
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
class NodeConnectionFactory extends LettuceConnectionFactory {

	private final @Nullable ConnectionNames guarded;

	private final Duration timeout;

	private final OpenChannels channels;

	private @Nullable LettuceConnectionProvider provider;

	/** The provider without the guard. */
	private @Nullable LettuceConnectionProvider plain;

	/**
	 * Creates a factory.
	 * @param guarded decides whether each connection may be used, or {@code null}
	 */
	NodeConnectionFactory(RedisConfiguration server, LettuceClientConfiguration client,
			@Nullable ConnectionNames guarded, OpenChannels channels) {
		super(server, client);
		this.channels = channels;
		this.guarded = guarded;
		this.timeout = client.getCommandTimeout();
	}

	@Override
	protected LettuceConnectionProvider doCreateConnectionProvider(AbstractRedisClient client, RedisCodec<?, ?> codec) {
		LettuceConnectionProvider created = super.doCreateConnectionProvider(client, codec);
		if (codec instanceof ByteArrayCodec) {
			this.plain = created;
		}
		if (this.guarded != null) {
			created = new GuardedProvider(created, this.guarded, this.timeout);
		}
		if (codec instanceof ByteArrayCodec) {
			this.provider = created;
		}
		return created;
	}

	/** Opens a connection that callers share; the factory must have been started. */
	CompletionStage<NodeConnection> connect() {
		return open(this.provider).thenCompose(this::watch);
	}

	private CompletionStage<NodeConnection> open(@Nullable LettuceConnectionProvider source) {
		if (!isRunning()) {
			return CompletableFuture.failedFuture(new IllegalStateException("the node is closed"));
		}
		return Objects.requireNonNull(source).getConnectionAsync(connectionType()).thenApply(NodeConnection::new);
	}

	private CompletionStage<NodeConnection> watch(NodeConnection connection) {
		if (connection.cluster() != null) {
			return CompletableFuture.completedFuture(connection);
		}
		return Heartbeat.start(connection, this.timeout, () -> open(this.plain)).thenApply((watched) -> {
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

	/**
	 * Provider that only returns connections that the guard has admitted in time. While a
	 * pool is closed, the guard may never respond, and Spring Data waits without a limit.
	 */
	private record GuardedProvider(LettuceConnectionProvider provider, ConnectionNames names,
			Duration timeout) implements LettuceConnectionProvider {

		@Override
		public <T extends StatefulConnection<?, ?>> CompletionStage<T> getConnectionAsync(Class<T> type) {
			return this.provider.getConnectionAsync(type).thenCompose((connection) -> admit(connection));
		}

		private <T extends StatefulConnection<?, ?>> CompletionStage<T> admit(T connection) {
			return this.names.admitNamed(new NodeConnection(connection).commands())
				.toCompletableFuture()
				.orTimeout(this.timeout.toMillis(), TimeUnit.MILLISECONDS)
				.handle((admitted, error) -> error)
				.thenCompose((error) -> {
					if (error == null) {
						return CompletableFuture.completedFuture(connection);
					}
					new NodeConnection(connection).close();
					return CompletableFuture.failedFuture(Futures.unwrap(error));
				});
		}

		@Override
		public void release(StatefulConnection<?, ?> connection) {
			this.provider.release(connection);
		}

	}

}
