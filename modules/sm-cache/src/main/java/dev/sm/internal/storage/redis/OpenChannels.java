package dev.sm.internal.storage.redis;

import java.net.SocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import io.lettuce.core.RedisConnectionException;
import io.netty.channel.Channel;

/**
 * The open channels of a node, which a {@link SentinelSubscription} closes after a
 * failover. The node then reconnects, and so reaches the new primary. Thread-safe.
 */
final class OpenChannels {

	/**
	 * How long a demoted primary is refused. That gives all sentinels time to learn of
	 * the failover: they exchange their state every two seconds.
	 */
	private static final Duration FAILOVER_TIME = Duration.ofSeconds(5);

	private final Set<Channel> channels = ConcurrentHashMap.newKeySet();

	private Set<SocketAddress> demoted = Collections.emptySet();

	private long demotedAtNanos;

	/**
	 * Registers a new channel, before the node's commands use it.
	 * @throws RedisConnectionException if it leads to a primary that was just demoted
	 */
	synchronized void add(Channel channel) {
		if (this.demoted.contains(channel.remoteAddress())
				&& System.nanoTime() - this.demotedAtNanos < FAILOVER_TIME.toNanos()) {
			throw new RedisConnectionException("a sentinel still names the old primary");
		}
		this.channels.add(channel);
		channel.closeFuture().addListener((closed) -> this.channels.remove(channel));
	}

	/**
	 * Refuses new channels to a former primary for a while, because some sentinels may
	 * still name it.
	 */
	synchronized void demote(Set<SocketAddress> server) {
		this.demoted = server;
		this.demotedAtNanos = System.nanoTime();
	}

	/** Closes all channels that do not lead to one of these addresses. */
	void closeExcept(Set<SocketAddress> server) {
		this.channels.stream().filter((channel) -> !server.contains(channel.remoteAddress())).forEach(Channel::close);
	}

}
