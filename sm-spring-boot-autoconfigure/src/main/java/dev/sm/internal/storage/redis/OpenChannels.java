package dev.sm.internal.storage.redis;

import java.net.SocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import io.lettuce.core.RedisConnectionException;
import io.netty.channel.Channel;

/**
 * The channels of a node's shared connections. Closing one makes its owner open another.
 * Thread-safe.
 */
final class OpenChannels {

	/** The time for all sentinels to learn of a switch; they talk every two seconds. */
	private static final Duration SWITCH_TIME = Duration.ofSeconds(5);

	private final Set<Channel> channels = ConcurrentHashMap.newKeySet();

	private Set<SocketAddress> demoted = Collections.emptySet();

	private long demotedAt;

	/**
	 * Adds a channel that is not used yet.
	 * @throws RedisConnectionException if it leads to a primary that was just demoted
	 */
	synchronized void add(Channel channel) {
		if (this.demoted.contains(channel.remoteAddress())
				&& System.nanoTime() - this.demotedAt < SWITCH_TIME.toNanos()) {
			throw new RedisConnectionException("a sentinel still names the old primary");
		}
		this.channels.add(channel);
		channel.closeFuture().addListener((closed) -> this.channels.remove(channel));
	}

	/** Refuses new channels to a server, for a while. */
	synchronized void demote(Set<SocketAddress> server) {
		this.demoted = server;
		this.demotedAt = System.nanoTime();
	}

	/** Closes all channels that do not lead to one of these addresses. */
	void closeExcept(Set<SocketAddress> server) {
		this.channels.stream().filter((channel) -> !server.contains(channel.remoteAddress())).forEach(Channel::close);
	}

}
