package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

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

	private final String node;

	private final OpenChannels channels = new OpenChannels();

	private final RedisServerSettings settings;

	private final Duration timeout;

	private final ConnectionNames names;

	private @Nullable ClientResources resources;

	private @Nullable NodeConnectionFactory commands;

	private List<SentinelSubscription> sentinels = List.of();

	private @Nullable OperationsConnectionFactory operations;

	private volatile @Nullable StringRedisTemplate template;

	private boolean closed;

	RedisClients(String node, RedisServerSettings settings, Duration timeout, ConnectionNames names) {
		this.node = node;
		this.names = names;
		this.settings = settings;
		this.timeout = timeout;
	}

	CompletionStage<NodeConnection> connect() {
		return commands().connect();
	}

	private synchronized NodeConnectionFactory commands() {
		if (this.commands == null) {
			NodeConnectionFactory factory = new NodeConnectionFactory(this.settings.server(), client(null), null,
					this.channels);
			factory.afterPropertiesSet();
			this.commands = factory;
			this.sentinels = SentinelSubscription.start(this.node, factory, this.channels);
		}
		return this.commands;
	}

	/**
	 * Returns the template of native operations, which is connected if that is possible.
	 * @param recovery completes when the node is reachable
	 */
	StringRedisTemplate template(Supplier<CompletionStage<?>> recovery) {
		StringRedisTemplate known = this.template;
		if (known == null) {
			OperationsConnectionFactory factory = operations(recovery);
			connect(factory);
			synchronized (this) {
				known = Objects.requireNonNullElseGet(this.template, () -> new StringRedisTemplate(factory));
				this.template = known;
			}
		}
		return known;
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

	private synchronized OperationsConnectionFactory operations(Supplier<CompletionStage<?>> recovery) {
		if (this.operations == null) {
			String name = this.settings.cluster() ? null : this.names.ofNative();
			OperationsConnectionFactory factory = new OperationsConnectionFactory(this.settings.server(), client(name),
					(name != null) ? this.names : null, this.channels, recovery);
			factory.afterPropertiesSet();
			this.operations = factory;
			this.names.onNativeUse(() -> {
				factory.replaceConnection();
				connect(factory);
			});
		}
		return this.operations;
	}

	private LettuceClientConfiguration client(@Nullable String name) {
		if (this.closed) {
			throw new IllegalStateException("the node is closed");
		}
		if (this.resources == null) {
			this.resources = SharedClientResources.acquire();
		}
		ClientOptions base = this.settings.options();
		ClientOptions options = this.settings.cluster() ? RedisClientSettings.cluster(base, this.timeout)
				: RedisClientSettings.withoutReconnect(base, this.timeout);
		return this.settings.client(options, Objects.requireNonNull(this.resources), this.timeout, name);
	}

	synchronized void close() {
		this.closed = true;
		this.sentinels.forEach(SentinelSubscription::close);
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
