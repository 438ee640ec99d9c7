package dev.sm.autoconfigure.operations;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.ConditionalOnSwitch;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.autoconfigure.services.SmPushgatewayAutoConfiguration;
import dev.sm.cache.PoolMigrations;
import dev.sm.internal.operations.endpoint.ContinuumEndpoint;
import dev.sm.internal.operations.endpoint.InboxesEndpoint;
import dev.sm.internal.operations.endpoint.JobsEndpoint;
import dev.sm.internal.operations.endpoint.KeysEndpoint;
import dev.sm.internal.operations.endpoint.MigrationEndpoint;
import dev.sm.internal.operations.endpoint.PushgatewayEndpoint;
import dev.sm.internal.operations.endpoint.SecretSanitizer;
import dev.sm.internal.operations.endpoint.ShardsEndpoint;
import dev.sm.internal.operations.operator.KeyService;
import dev.sm.internal.operations.operator.OperatorService;
import dev.sm.internal.services.pushgateway.PushgatewayRingManager;
import dev.sm.internal.services.pushgateway.PushgatewayRouter;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.PropertiesEndpointAccessResolver;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.EndpointAccessResolver;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;

/**
 * Auto-configuration of the actuator endpoints for pools, shards, jobs, keys, inboxes and
 * migrations.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(
		after = { SmAutoConfiguration.class, SmEventAutoConfiguration.class, SmPushgatewayAutoConfiguration.class })
@ConditionalOnClass({ Endpoint.class, ConditionalOnAvailableEndpoint.class })
@ConditionalOnBean(SmProperties.class)
@Lazy
@Import({ BodyLimitConfiguration.class, OperatorConfiguration.class })
public final class SmEndpointAutoConfiguration {

	@Bean
	@ConditionalOnAvailableEndpoint
	@Conditional(OnFreeEndpointCondition.class)
	ContinuumEndpoint smContinuumEndpoint(OperatorService operator) {
		return new ContinuumEndpoint(operator);
	}

	@Bean
	@ConditionalOnAvailableEndpoint
	@Conditional(OnFreeEndpointCondition.class)
	ShardsEndpoint smShardsEndpoint(OperatorService operator) {
		return new ShardsEndpoint(operator);
	}

	@Bean
	@ConditionalOnAvailableEndpoint
	@ConditionalOnBean(PoolMigrations.class)
	@Conditional(OnFreeEndpointCondition.class)
	MigrationEndpoint smMigrationEndpoint(OperatorService operator) {
		return new MigrationEndpoint(operator);
	}

	@Bean
	@ConditionalOnAvailableEndpoint
	@Conditional(OnFreeEndpointCondition.class)
	JobsEndpoint smJobsEndpoint(OperatorService operator) {
		return new JobsEndpoint(operator);
	}

	@Bean
	@ConditionalOnAvailableEndpoint
	@Conditional(OnFreeEndpointCondition.class)
	KeysEndpoint smKeysEndpoint(KeyService keys) {
		return new KeysEndpoint(keys);
	}

	@Bean
	@ConditionalOnAvailableEndpoint
	@Conditional(OnFreeEndpointCondition.class)
	InboxesEndpoint smInboxesEndpoint(OperatorService operator, Environment environment,
			ObjectProvider<EndpointAccessResolver> resolver) {
		Access access = resolver.getIfAvailable(() -> new PropertiesEndpointAccessResolver(environment))
			.accessFor(EndpointId.of("inboxes"), Access.READ_ONLY);
		return new InboxesEndpoint(operator, access == Access.UNRESTRICTED);
	}

	@Bean
	SecretSanitizer smSecretSanitizer() {
		return new SecretSanitizer();
	}

	/** Separate, because its method names classes of an optional module. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(PushgatewayRingManager.class)
	@ConditionalOnSwitch("sm.pushgateway.enabled")
	@Lazy
	static class PushgatewayEndpointConfiguration {

		@Bean
		@ConditionalOnAvailableEndpoint
		@ConditionalOnBean(PushgatewayRingManager.class)
		@Conditional(OnFreeEndpointCondition.class)
		PushgatewayEndpoint smPushgatewayEndpoint(PushgatewayRouter router, PushgatewayRingManager ring) {
			return new PushgatewayEndpoint(router, ring::status);
		}

	}

}
