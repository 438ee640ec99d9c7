package dev.sm.internal.coordination.redis;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

import dev.sm.coordination.CoordinationException;
import dev.sm.internal.concurrent.Threads;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.Lifecycle;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.util.ClassUtils;

/**
 * Redis connection for the store alone, so that a blocked connection or an exhausted pool
 * of the application delays no renewal. It is given up after any failure. The next one
 * has the settings that the application has at that moment, and looks for the primary
 * anew. A factory other than Lettuce's or Jedis's is used as it is. Thread-safe.
 */
final class OwnConnection implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(OwnConnection.class);

	private static final boolean LETTUCE = isPresent("io.lettuce.core.RedisClient");

	private static final boolean JEDIS = isPresent("redis.clients.jedis.Jedis");

	/** How long a failure answers all requests, so that Redis gets few logins. */
	private static final Duration RECONNECT_DELAY = Duration.ofMillis(200);

	/** No caller waits for a client that starts or stops. */
	private static final Executor BACKGROUND = (task) -> Threads.create("sm-store-connect", task).start();

	private final RedisConnectionFactory application;

	private final Duration timeout;

	private @Nullable CompletableFuture<Client> current;

	private long failedAtNanos;

	private boolean closed;

	OwnConnection(RedisConnectionFactory application, Duration timeout) {
		this.application = application;
		this.timeout = timeout;
	}

	private static boolean isPresent(String className) {
		return ClassUtils.isPresent(className, OwnConnection.class.getClassLoader());
	}

	/**
	 * Sends a request.
	 * @param wait how long to wait for a connection; a slow login goes on afterwards
	 */
	<T> T send(Duration wait, Function<StringRedisTemplate, T> request) {
		CompletableFuture<Client> used = getOrConnect();
		Client client = await(used, wait);
		try {
			if (client.sentinel != null && client.sentinel.primaryWasReplaced()) {
				throw new CoordinationException("Sentinel has replaced the primary");
			}
			return request.apply(client.redis);
		}
		catch (RuntimeException ex) {
			giveUp(used, ex);
			throw ex;
		}
	}

	private synchronized CompletableFuture<Client> getOrConnect() {
		if (this.closed) {
			throw new CoordinationException("the store is closed");
		}
		CompletableFuture<Client> known = this.current;
		if (known == null || (known.isCompletedExceptionally()
				&& System.nanoTime() - this.failedAtNanos > RECONNECT_DELAY.toNanos())) {
			known = CompletableFuture.supplyAsync(this::connect, BACKGROUND);
			this.current = known;
		}
		return known;
	}

	private static Client await(CompletableFuture<Client> connection, Duration wait) {
		try {
			return connection.get(wait.toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (ExecutionException ex) {
			throw new CoordinationException("no connection", ex.getCause());
		}
		catch (TimeoutException ex) {
			throw new CoordinationException("no connection within " + wait.toMillis() + " ms");
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new CoordinationException("interrupted");
		}
	}

	private Client connect() {
		RedisConnectionFactory own = copy(target(this.application));
		Client client = new Client(new StringRedisTemplate((own != null) ? own : this.application), own, null);
		try {
			if (own instanceof Lifecycle lifecycle) {
				lifecycle.start();
				client = new Client(client.redis, own,
						LETTUCE ? SentinelWatch.start(own, this.timeout.dividedBy(2)) : null);
				own.getConnection().close();
			}
			return client;
		}
		catch (RuntimeException ex) {
			BACKGROUND.execute(client::close);
			synchronized (this) {
				this.failedAtNanos = System.nanoTime();
			}
			throw ex;
		}
	}

	private @Nullable RedisConnectionFactory copy(Object factory) {
		if (LETTUCE && factory instanceof LettuceConnectionFactory lettuce) {
			return LettuceFactories.copy(lettuce, this.timeout);
		}
		return (JEDIS && factory instanceof JedisConnectionFactory jedis) ? JedisFactories.copy(jedis, this.timeout)
				: null;
	}

	/** The factory behind proxies, such as that of a refresh scope. */
	private static Object target(Object factory) {
		try {
			Object target = (factory instanceof Advised proxy) ? proxy.getTargetSource().getTarget() : null;
			return (target != null) ? target(target) : factory;
		}
		catch (Exception ex) {
			throw new CoordinationException("the application has no RedisConnectionFactory", ex);
		}
	}

	@SuppressWarnings("ReferenceEquality")
	private synchronized void giveUp(CompletableFuture<Client> used, RuntimeException failure) {
		if (this.current == used) {
			this.current = CompletableFuture.failedFuture(failure);
			this.failedAtNanos = System.nanoTime();
			used.thenAcceptAsync(Client::close, BACKGROUND);
		}
	}

	@Override
	public void close() {
		CompletableFuture<Client> last;
		synchronized (this) {
			this.closed = true;
			last = this.current;
		}
		if (last != null) {
			// briefly, before the application shuts down the threads that Lettuce shares
			last.thenAcceptAsync(Client::close, BACKGROUND)
				.exceptionally((failure) -> null)
				.completeOnTimeout(null, 1, TimeUnit.SECONDS)
				.join();
		}
	}

	/**
	 * Started client.
	 */
	private static final class Client {

		private final StringRedisTemplate redis;

		/** The client's factory, or {@code null} if that is the application's. */
		private final @Nullable RedisConnectionFactory own;

		/** The watch of Sentinel, or {@code null} if the client needs none. */
		private final @Nullable SentinelWatch sentinel;

		private Client(StringRedisTemplate redis, @Nullable RedisConnectionFactory own,
				@Nullable SentinelWatch sentinel) {
			this.redis = redis;
			this.own = own;
			this.sentinel = sentinel;
		}

		void close() {
			if (this.sentinel != null) {
				this.sentinel.close();
			}
			try {
				if (this.own instanceof DisposableBean factory) {
					factory.destroy();
				}
			}
			catch (Exception ex) {
				logger.debug("A connection to the coordination Redis did not close", ex);
			}
		}

	}

}
