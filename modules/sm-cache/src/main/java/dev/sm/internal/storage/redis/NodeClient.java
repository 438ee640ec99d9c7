package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.resource.ClientResources;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.util.Assert;

/**
 * Lettuce client of a node, which is created on first use. Thread-safe.
 */
final class NodeClient {

	private final String node;

	private final OpenChannels channels = new OpenChannels();

	private final RedisServerSettings settings;

	private final Duration timeout;

	private @Nullable ClientResources resources;

	private @Nullable NodeConnectionFactory factory;

	private List<SentinelSubscription> sentinels = List.of();

	private boolean closed;

	NodeClient(String node, RedisServerSettings settings, Duration timeout) {
		this.node = node;
		this.settings = settings;
		this.timeout = timeout;
	}

	CompletionStage<NodeConnection> connect() {
		return factory().connect();
	}

	private synchronized NodeConnectionFactory factory() {
		if (this.factory == null) {
			NodeConnectionFactory factory = new NodeConnectionFactory(this.settings.server(), client(), this.channels);
			factory.afterPropertiesSet();
			this.factory = factory;
			this.sentinels = SentinelSubscription.start(this.node, factory, this.channels);
		}
		return this.factory;
	}

	private LettuceClientConfiguration client() {
		Assert.state(!this.closed, "the node is closed");
		if (this.resources == null) {
			this.resources = SharedClientResources.acquire();
		}
		ClientOptions base = this.settings.options();
		ClientOptions options = RedisConfiguration.isClusterConfiguration(this.settings.server())
				? RedisClientSettings.cluster(base, this.timeout)
				: RedisClientSettings.withoutReconnect(base, this.timeout);
		var builder = LettuceClientConfiguration.builder()
			.clientOptions(options)
			.commandTimeout(this.timeout)
			.shutdownQuietPeriod(Duration.ZERO);
		return this.settings.client(builder, this.resources);
	}

	synchronized void close() {
		this.closed = true;
		this.sentinels.forEach(SentinelSubscription::close);
		if (this.factory != null) {
			this.factory.destroy();
		}
		if (this.resources != null) {
			SharedClientResources.release();
			this.resources = null;
		}
	}

}
