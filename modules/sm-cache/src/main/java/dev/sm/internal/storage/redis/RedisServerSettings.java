package dev.sm.internal.storage.redis;

import java.util.function.Supplier;

import javax.net.ssl.SSLContext;

import dev.sm.storage.InvalidNodeException;
import dev.sm.storage.NodeConfig;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.SslOptions;
import io.lettuce.core.resource.ClientResources;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration.LettuceClientConfigurationBuilder;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Settings of a Redis server and its client, from the configuration of a node or from an
 * application's connection factory.
 */
interface RedisServerSettings {

	RedisConfiguration server();

	/** Whether connections are encrypted. */
	boolean tls();

	/** Returns the names of the properties that contain these settings. */
	PropertyNames names();

	ClientOptions options();

	/** Adds the credentials, TLS and resources to the settings that all nodes have. */
	LettuceClientConfiguration client(LettuceClientConfigurationBuilder builder, ClientResources resources);

	/**
	 * Uses the given credentials for new connections. Returns false if that is not
	 * possible, because they come from the application's connection factory.
	 */
	default boolean changeCredentials(NodeConfig config) {
		return false;
	}

	static RedisServerSettings of(NodeConfig config) {
		return new OfUrl(config);
	}

	static RedisServerSettings of(String id, RedisConnectionFactory factory) {
		if (factory instanceof LettuceConnectionFactory lettuce) {
			return new OfFactory(lettuce);
		}
		throw new InvalidNodeException(id,
				"its connection factory must be a LettuceConnectionFactory (was " + factory.getClass().getName() + ")",
				null);
	}

	/**
	 * Settings from a node's own configuration.
	 */
	final class OfUrl implements RedisServerSettings {

		private final PropertyNames names;

		private final RedisUrl url;

		private final CurrentCredentials credentials;

		/** Supplies the TLS context, or {@code null} for the JVM's default. */
		private final @Nullable Supplier<SSLContext> ssl;

		OfUrl(NodeConfig config) {
			this.url = RedisUrl.of(config);
			this.names = PropertyNames.ofNode(config.id(), this.url.primary() != null);
			this.credentials = new CurrentCredentials(this.url);
			this.ssl = config.ssl();
		}

		@Override
		public PropertyNames names() {
			return this.names;
		}

		@Override
		public RedisConfiguration server() {
			return this.url.configuration();
		}

		@Override
		public boolean changeCredentials(NodeConfig config) {
			this.credentials.change(RedisUrl.of(config));
			return true;
		}

		@Override
		public boolean tls() {
			return this.url.tls();
		}

		@Override
		public ClientOptions options() {
			if (!this.url.tls() || this.ssl == null) {
				return ClientOptions.create();
			}
			FixedContextProvider provider = new FixedContextProvider(this.ssl.get());
			return ClientOptions.builder()
				.sslOptions(SslOptions.builder()
					.jdkSslProvider()
					.sslContext((builder) -> builder.sslContextProvider(provider))
					.build())
				.build();
		}

		@Override
		public LettuceClientConfiguration client(LettuceClientConfigurationBuilder builder, ClientResources resources) {
			builder.clientResources(resources).redisCredentialsProviderFactory(this.credentials);
			return this.url.tls() ? builder.useSsl().build() : builder.build();
		}

	}

	/**
	 * Settings from a connection factory of the application. Reads go to the primary,
	 * whatever the factory prefers, because a replica may lack acknowledged writes.
	 */
	final class OfFactory implements RedisServerSettings {

		/** The factory, of which only the settings are used. */
		private final LettuceConnectionFactory factory;

		OfFactory(LettuceConnectionFactory factory) {
			this.factory = factory;
		}

		@Override
		public RedisConfiguration server() {
			if (this.factory.getClusterConfiguration() != null) {
				return this.factory.getClusterConfiguration();
			}
			if (this.factory.getSentinelConfiguration() != null) {
				return this.factory.getSentinelConfiguration();
			}
			if (this.factory.getSocketConfiguration() != null) {
				return this.factory.getSocketConfiguration();
			}
			return this.factory.getStandaloneConfiguration();
		}

		@Override
		public boolean tls() {
			return this.factory.getClientConfiguration().isUseSsl();
		}

		/**
		 * Returns the properties from which Spring Boot creates its connection factory.
		 * They do not apply if the application defines its own.
		 */
		@Override
		public PropertyNames names() {
			return PropertyNames.ofSpring();
		}

		@Override
		public ClientOptions options() {
			return this.factory.getClientConfiguration().getClientOptions().orElseGet(ClientOptions::create);
		}

		@Override
		public LettuceClientConfiguration client(LettuceClientConfigurationBuilder builder, ClientResources resources) {
			LettuceClientConfiguration application = this.factory.getClientConfiguration();
			builder
				.clientResources(application.getClientResources()
					.map((all) -> SharedClientResources.combine(all, resources))
					.orElse(resources))
				.redisCredentialsProviderFactory(
						application.getRedisCredentialsProviderFactory().orElse(ReadyCredentials.INSTANCE));
			application.getClientName().ifPresent(builder::clientName);
			if (application.isUseSsl()) {
				var tls = builder.useSsl().verifyPeer(application.getVerifyMode());
				return application.isStartTls() ? tls.startTls().build() : tls.build();
			}
			return builder.build();
		}

	}

}
