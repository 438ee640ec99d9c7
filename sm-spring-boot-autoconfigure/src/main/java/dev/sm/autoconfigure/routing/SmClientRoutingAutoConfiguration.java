package dev.sm.autoconfigure.routing;

import java.net.URI;
import java.util.List;
import java.util.Objects;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.routing.client.Owners;
import dev.sm.routing.client.ShardExchangeFilter;
import dev.sm.routing.client.ShardRequestInterceptor;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.WebClient;

/**
 * Auto-configuration of HTTP clients that send requests directly to the owners of keys.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class)
@ConditionalOnClass(RestClient.class)
@ConditionalOnBean(SmProperties.class)
@Lazy
public final class SmClientRoutingAutoConfiguration {

	@Bean
	@ConditionalOnMissingBean
	Owners smShardOwners(ShardRouter router, ShardManager manager) {
		return Owners.of(router, () -> participants(manager));
	}

	@Bean
	@ConditionalOnMissingBean
	ShardRequestInterceptor smShardRequestInterceptor(Owners owners, ObjectProvider<ObservationRegistry> observations) {
		return new ShardRequestInterceptor(owners, observations.getIfUnique(() -> ObservationRegistry.NOOP));
	}

	private static List<URI> participants(ShardManager manager) {
		return manager.describe()
			.participants()
			.stream()
			.map(ParticipantInfo::address)
			.map(SmClientRoutingAutoConfiguration::uri)
			.filter(Objects::nonNull)
			.toList();
	}

	/** Parses an address that another instance has sent, which may be invalid. */
	private static @Nullable URI uri(@Nullable String address) {
		try {
			return (address != null) ? URI.create(address) : null;
		}
		catch (IllegalArgumentException ex) {
			return null;
		}
	}

	/** Configuration for {@code WebClient}. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(WebClient.class)
	static class WebClientConfiguration {

		@Bean
		@Lazy
		@ConditionalOnMissingBean
		ShardExchangeFilter smShardExchangeFilter(Owners owners, ObjectProvider<ObservationRegistry> observations) {
			return new ShardExchangeFilter(owners, observations.getIfUnique(() -> ObservationRegistry.NOOP));
		}

	}

}
