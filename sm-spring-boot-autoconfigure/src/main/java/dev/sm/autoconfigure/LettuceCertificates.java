package dev.sm.autoconfigure;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.SslOptions;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration.LettuceClientConfigurationBuilder;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.util.StringUtils;

/**
 * Makes sm's own connections to the Redis of {@code spring.data.redis} follow the reloads
 * of its SSL bundle. They take their settings from Spring Boot's connection factory,
 * which keeps the certificate that it was created with.
 */
final class LettuceCertificates {

	private LettuceCertificates() {
	}

	/**
	 * Returns a copy of Spring Boot's factory that follows the bundle, and is never
	 * started. A factory without a supported bundle, or one that the application has
	 * configured in code, is returned as it is.
	 */
	static @Nullable RedisConnectionFactory reloading(@Nullable RedisConnectionFactory factory,
			ConfigurableListableBeanFactory beans, Environment environment) {
		String bundle = environment.getProperty("spring.data.redis.ssl.bundle");
		if (!StringUtils.hasText(bundle) || !(factory instanceof LettuceConnectionFactory lettuce)
				|| !lettuce.isUseSsl() || ApplicationRedis.isConfiguredInCode(beans)) {
			return factory;
		}
		SslBundles bundles = beans.getBean(SslBundles.class);
		if (!ReloadingCertificates.supports(bundles.getBundle(bundle))) {
			return factory;
		}
		LettuceClientConfiguration client = client(lettuce.getClientConfiguration(),
				new ReloadingCertificates("sm's Redis client", bundles, bundle));
		if (lettuce.getClusterConfiguration() != null) {
			return new LettuceConnectionFactory(lettuce.getClusterConfiguration(), client);
		}
		if (lettuce.getSentinelConfiguration() != null) {
			return new LettuceConnectionFactory(lettuce.getSentinelConfiguration(), client);
		}
		return new LettuceConnectionFactory(lettuce.getStandaloneConfiguration(), client);
	}

	private static LettuceClientConfiguration client(LettuceClientConfiguration given,
			ReloadingCertificates certificates) {
		ClientOptions options = given.getClientOptions().orElseGet(ClientOptions::create);
		SslOptions ssl = options.getSslOptions()
			.mutate()
			.sslContext(
					(netty) -> netty.keyManager(certificates.keyManager()).trustManager(certificates.trustManager()))
			.build();
		LettuceClientConfigurationBuilder builder = LettuceClientConfiguration.builder()
			.clientOptions(options.mutate().sslOptions(ssl).build());
		given.getReadFrom().ifPresent(builder::readFrom);
		given.getClientResources().ifPresent(builder::clientResources);
		given.getRedisCredentialsProviderFactory().ifPresent(builder::redisCredentialsProviderFactory);
		given.getClientName().ifPresent(builder::clientName);
		var tls = builder.useSsl().verifyPeer(given.getVerifyMode());
		return given.isStartTls() ? tls.startTls().build() : tls.build();
	}

}
