package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.resource.ClientResources;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.core.StringRedisTemplate;

/**
 * Pair of clients of a node, both created on first use: one for commands, and a blocking
 * one for native operations.
 */
final class RedisClients {

	private static final Logger logger = LoggerFactory.getLogger(RedisClients.class);

	private final RedisServerSettings settings;

	private final Duration timeout;

	private final ConnectionNames names;

	private @Nullable ClientResources resources;

	private @Nullable NodeConnectionFactory commands;

	private @Nullable NodeConnectionFactory operations;

	private @Nullable StringRedisTemplate template;

	private boolean closed;

	RedisClients(RedisServerSettings settings, Duration timeout, ConnectionNames names) {
		this.names = names;
		this.settings = settings;
		this.timeout = timeout;
	}

	CompletionStage<NodeConnection> connect() {
		return commands().connect();
	}

	private synchronized NodeConnectionFactory commands() {
		if (this.commands == null) {
			ClientOptions base = this.settings.options();
			this.commands = start(this.settings.cluster() ? RedisClientSettings.cluster(base, this.timeout)
					: RedisClientSettings.withoutReconnect(base, this.timeout), null);
		}
		return this.commands;
	}

	synchronized StringRedisTemplate template() {
		if (this.template == null) {
			this.operations = operations(this.settings.options());
			this.template = new StringRedisTemplate(this.operations);
			connect(this.operations);
		}
		return this.template;
	}

	/** Connects early; an operation reports a failure. */
	private static void connect(NodeConnectionFactory operations) {
		try {
			operations.getConnection().close();
		}
		catch (RuntimeException ex) {
			logger.debug("Native operations are not connected yet", ex);
		}
	}

	/**
	 * A guarded connection that is lost must not be reopened automatically: it is checked
	 * before each use, and replaced by a new one.
	 */
	private NodeConnectionFactory operations(ClientOptions base) {
		if (this.settings.cluster()) {
			return start(RedisClientSettings.cluster(base, this.timeout), null);
		}
		if (this.names.ofNative() == null) {
			return start(RedisClientSettings.reconnecting(base, this.timeout), null);
		}
		NodeConnectionFactory factory = start(RedisClientSettings.withoutReconnect(base, this.timeout), this.names);
		this.names.onNativeUse(() -> {
			// a PING on the connection that was just closed may wait for the timeout
			factory.resetConnection();
			factory.getConnection().close();
		});
		return factory;
	}

	private NodeConnectionFactory start(ClientOptions options, @Nullable ConnectionNames guarded) {
		if (this.closed) {
			throw new IllegalStateException("the node is closed");
		}
		if (this.resources == null) {
			this.resources = SharedClientResources.acquire();
		}
		LettuceClientConfiguration client = this.settings.client(options, Objects.requireNonNull(this.resources),
				this.timeout, (guarded != null) ? guarded.ofNative() : null);
		NodeConnectionFactory factory = new NodeConnectionFactory(this.settings.server(), client, guarded);
		factory.setValidateConnection(guarded != null);
		factory.afterPropertiesSet();
		return factory;
	}

	synchronized void close() {
		this.closed = true;
		if (this.commands != null) {
			this.commands.destroy();
		}
		if (this.operations != null) {
			this.operations.destroy();
		}
		if (this.resources != null) {
			SharedClientResources.release();
			this.resources = null;
		}
	}

}
