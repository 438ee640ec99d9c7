package dev.sm.internal.coordination.redis;

import java.net.SocketAddress;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.Threads;
import io.lettuce.core.RedisClient;
import io.lettuce.core.sentinel.api.StatefulRedisSentinelConnection;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.data.redis.connection.NamedNode;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Watch for the primary that Sentinel names. Lettuce asks only when it connects, and a
 * replaced primary accepts writes for ten seconds or more. Sessions that are renewed
 * there would expire on the new one. Thread-safe.
 */
final class SentinelWatch implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(SentinelWatch.class);

	private final ScheduledExecutorService thread = Threads.scheduler("sm-store-sentinel");

	private final RedisClient client;

	private final String name;

	private @Nullable StatefulRedisSentinelConnection<String, String> sentinel;

	private @Nullable SocketAddress first;

	private volatile boolean replaced;

	private SentinelWatch(RedisClient client, String name) {
		this.client = client;
		this.name = name;
	}

	/** Starts a watch, if a started factory is Lettuce's and uses Sentinel. */
	static @Nullable SentinelWatch start(Object factory, Duration interval) {
		if (!(factory instanceof LettuceConnectionFactory lettuce)) {
			return null;
		}
		RedisSentinelConfiguration configuration = lettuce.getSentinelConfiguration();
		NamedNode primary = (configuration != null) ? configuration.getMaster() : null;
		if (primary == null) {
			return null;
		}
		SentinelWatch watch = new SentinelWatch((RedisClient) lettuce.getRequiredNativeClient(),
				String.valueOf(primary.getName()));
		watch.thread.scheduleWithFixedDelay(watch::ask, 0, interval.toNanos(), TimeUnit.NANOSECONDS);
		return watch;
	}

	private void ask() {
		try {
			if (this.sentinel == null) {
				this.sentinel = this.client.connectSentinel();
			}
			SocketAddress currentPrimary = this.sentinel.sync().getMasterAddrByName(this.name);
			if (this.first == null) {
				this.first = currentPrimary;
			}
			else if (currentPrimary != null && !currentPrimary.equals(this.first)) {
				this.replaced = true;
			}
		}
		catch (RuntimeException ex) {
			logger.debug("Sentinel did not name the primary", ex);
			if (this.sentinel != null) {
				this.sentinel.closeAsync();
				this.sentinel = null;
			}
		}
	}

	boolean primaryWasReplaced() {
		return this.replaced;
	}

	/** The connection ends with the factory. */
	@Override
	public void close() {
		this.thread.shutdownNow();
	}

}
