package dev.sm.internal.storage.redis;

import java.time.Duration;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.MaintNotificationsConfig;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.SocketOptions.KeepAliveOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.protocol.RedisCommand;

import org.springframework.util.ClassUtils;

/**
 * The Lettuce options that a node requires. With them, Lettuce ends every command at the
 * node's timeout, and never sends one twice.
 */
final class RedisClientSettings {

	/**
	 * TCP keepalive, which detects dead connections that have no {@link Heartbeat}, such
	 * as those to a cluster.
	 */
	private static final KeepAliveOptions KEEP_ALIVE = KeepAliveOptions.builder()
		.enable()
		.idle(Duration.ofSeconds(15))
		.interval(Duration.ofSeconds(5))
		.count(3)
		.build();

	private RedisClientSettings() {
	}

	/** Returns the options for a single server, to which sm reconnects by itself. */
	static ClientOptions withoutReconnect(ClientOptions base, Duration timeout) {
		return common(base.mutate(), base, timeout).autoReconnect(false)
			.disconnectedBehavior(DisconnectedBehavior.REJECT_COMMANDS)
			.build();
	}

	static ClusterClientOptions cluster(ClientOptions base, Duration timeout) {
		ClusterClientOptions.Builder builder = (base instanceof ClusterClientOptions options) ? options.mutate()
				: ClusterClientOptions.builder(base)
					.topologyRefreshOptions(ClusterTopologyRefreshOptions.builder().enablePeriodicRefresh().build());
		// Lettuce connects to a cluster's server at the first command for it. With
		// REJECT_COMMANDS, Lettuce 7.8 would reject that command.
		common(builder, base, timeout).autoReconnect(true).disconnectedBehavior(DisconnectedBehavior.ACCEPT_COMMANDS);
		return builder.build();
	}

	private static ClientOptions.Builder common(ClientOptions.Builder builder, ClientOptions base, Duration timeout) {
		SocketOptions sockets = base.getSocketOptions();
		Duration connect = (sockets.getConnectTimeout().compareTo(timeout) < 0) ? sockets.getConnectTimeout() : timeout;
		// Spring Boot 4.0 comes with Lettuce 6, which has no maintenance notifications.
		if (ClassUtils.hasAtLeastOneMethodWithName(ClientOptions.Builder.class, "maintNotificationsConfig")) {
			builder.maintNotificationsConfig(MaintNotificationsConfig.disabled());
		}
		// The replay filter selects the commands that are dropped after a reconnect.
		return builder.replayFilter((command) -> true)

			.socketOptions(sockets.mutate()
				.connectTimeout(connect)
				.keepAlive((sockets.getKeepAlive().getIdle().compareTo(KEEP_ALIVE.getIdle()) < 0)
						? sockets.getKeepAlive() : KEEP_ALIVE)
				.tcpNoDelay(true)
				.build())
			.timeoutOptions(
					TimeoutOptions.builder().timeoutCommands().timeoutSource(new CommandTimeouts(timeout)).build());
	}

	/**
	 * Source of timeouts for all commands except a {@link ReadCommand}, which has its
	 * own.
	 */
	private static final class CommandTimeouts extends TimeoutOptions.TimeoutSource {

		private final long millis;

		CommandTimeouts(Duration timeout) {
			this.millis = timeout.toMillis();
		}

		@Override
		public long getTimeout(RedisCommand<?, ?, ?> command) {
			return (command instanceof ReadCommand) ? 0 : this.millis;
		}

	}

}
