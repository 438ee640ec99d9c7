package dev.sm.internal.cache.redis;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.cache.redis.CommandTable.Kind;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.LettuceFutures;
import io.lettuce.core.RedisAsyncCommandsImpl;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.lettuce.core.api.push.PushListener;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.cluster.api.sync.RedisClusterCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.codec.RedisCodec;
import io.lettuce.core.protocol.RedisCommand;
import io.lettuce.core.resource.ClientResources;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.lettuce.LettuceConnectionProvider;

/**
 * Lettuce connection without a socket, which hands its commands to a pool. It also serves
 * as the dedicated connection for pipelines and transactions.
 */
final class PoolConnection implements StatefulRedisConnection<byte[], byte[]>, LettuceConnectionProvider {

	private static final ClientOptions OPTIONS = ClientOptions.create();

	private final RedisAsyncCommands<byte[], byte[]> async = new RedisAsyncCommandsImpl<>(this,
			ByteArrayCodec.INSTANCE);

	private final CommandQueue queue;

	private final Duration timeout;

	PoolConnection(CommandQueue queue, Duration timeout) {
		this.queue = queue;
		this.timeout = timeout;
	}

	@Override
	public <T extends StatefulConnection<?, ?>> CompletionStage<T> getConnectionAsync(Class<T> type) {
		if (!type.isInstance(this)) {
			throw Kind.PUB_SUB.refused("SUBSCRIBE");
		}
		return CompletableFuture.completedFuture(type.cast(this));
	}

	@Override
	public <T> RedisCommand<byte[], byte[], T> dispatch(RedisCommand<byte[], byte[], T> command) {
		this.queue.add(command);
		return command;
	}

	@Override
	public Collection<RedisCommand<byte[], byte[], ?>> dispatch(
			Collection<? extends RedisCommand<byte[], byte[], ?>> commands) {
		commands.forEach(this.queue::add);
		return List.copyOf(commands);
	}

	@Override
	public boolean isMulti() {
		return this.queue.inTransaction();
	}

	@Override
	public void setAutoFlushCommands(boolean autoFlush) {
		this.queue.setPipelined(!autoFlush);
	}

	@Override
	public void flushCommands() {
		this.queue.flush();
	}

	@Override
	public RedisAsyncCommands<byte[], byte[]> async() {
		return this.async;
	}

	/**
	 * Returns the blocking API, which Spring uses for transactions. Lettuce already has
	 * the native-image hints for a proxy with these interfaces.
	 */
	@Override
	@SuppressWarnings("unchecked")
	public RedisCommands<byte[], byte[]> sync() {
		return (RedisCommands<byte[], byte[]>) Proxy.newProxyInstance(RedisCommands.class.getClassLoader(),
				new Class<?>[] { RedisCommands.class, RedisClusterCommands.class },
				(proxy, method, arguments) -> await(method, arguments));
	}

	private @Nullable Object await(Method method, Object @Nullable [] arguments) throws Throwable {
		try {
			Object result = RedisAsyncCommandsImpl.class.getMethod(method.getName(), method.getParameterTypes())
				.invoke(this.async, arguments);
			if (result instanceof RedisFuture<?> reply) {
				return reply.isDone() ? LettuceFutures.awaitOrCancel(reply, 0, TimeUnit.SECONDS) : null;
			}
			return result;
		}
		catch (InvocationTargetException ex) {
			throw ex.getTargetException();
		}
	}

	@Override
	public RedisCodec<byte[], byte[]> getCodec() {
		return ByteArrayCodec.INSTANCE;
	}

	@Override
	public ClientOptions getOptions() {
		return OPTIONS;
	}

	@Override
	public Duration getTimeout() {
		return this.timeout;
	}

	@Override
	public boolean isOpen() {
		return true;
	}

	/**
	 * Sends the commands of a pipeline that was left open, because a single Redis server
	 * would have received them too.
	 */
	@Override
	public void close() {
		this.queue.flush();
	}

	@Override
	public CompletableFuture<Void> closeAsync() {
		close();
		return CompletableFuture.completedFuture(null);
	}

	@Override
	@SuppressWarnings("deprecation") // still abstract in Lettuce
	public RedisReactiveCommands<byte[], byte[]> reactive() {
		throw unsupported();
	}

	@Override
	public ClientResources getResources() {
		throw unsupported();
	}

	@Override
	public void setTimeout(Duration timeout) {
		throw unsupported();
	}

	@Override
	public void addListener(PushListener listener) {
		throw unsupported();
	}

	@Override
	public void removeListener(PushListener listener) {
		throw unsupported();
	}

	@Override
	public void addListener(RedisConnectionStateListener listener) {
		throw unsupported();
	}

	@Override
	public void removeListener(RedisConnectionStateListener listener) {
		throw unsupported();
	}

	private static RuntimeException unsupported() {
		return CommandTable.refused("This method of Lettuce", "the pool manages the connections to its nodes");
	}

}
