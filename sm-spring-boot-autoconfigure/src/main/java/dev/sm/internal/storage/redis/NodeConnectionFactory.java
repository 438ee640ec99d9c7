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
final class NodeConnectionFactory extends LettuceConnectionFactory {

	private final @Nullable ConnectionNames guarded;

	private final Duration timeout;

	private @Nullable LettuceConnectionProvider provider;

	/**
	 * Creates a factory.
	 * @param guarded decides whether each connection may be used, or {@code null}
	 */
	NodeConnectionFactory(RedisConfiguration server, LettuceClientConfiguration client,
			@Nullable ConnectionNames guarded) {
		super(server, client);
		this.guarded = guarded;
		this.timeout = client.getCommandTimeout();
	}

	@Override
	protected LettuceConnectionProvider doCreateConnectionProvider(AbstractRedisClient client, RedisCodec<?, ?> codec) {
		LettuceConnectionProvider created = super.doCreateConnectionProvider(client, codec);
		if (this.guarded != null) {
			created = new GuardedProvider(created, this.guarded, this.timeout);
		}
		if (codec instanceof ByteArrayCodec) {
			this.provider = created;
		}
		return created;
	}

	/** Opens a connection; the factory must have been started. */
	CompletionStage<NodeConnection> connect() {
		return Objects.requireNonNull(this.provider)
			.getConnectionAsync(connectionType())
			.thenApply(NodeConnection::new);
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
					connection.closeAsync();
					return CompletableFuture.failedFuture(Futures.unwrap(error));
				});
		}

		@Override
		public void release(StatefulConnection<?, ?> connection) {
			this.provider.release(connection);
		}

	}

}
