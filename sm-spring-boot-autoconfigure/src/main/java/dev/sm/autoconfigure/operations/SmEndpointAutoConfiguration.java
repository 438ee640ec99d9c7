package dev.sm.autoconfigure.operations;

import java.time.Instant;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.autoconfigure.services.SmPushgatewayAutoConfiguration;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.ShardedTemplates;
import dev.sm.event.OperatorLog;
import dev.sm.internal.operations.endpoint.ContinuumEndpoint;
import dev.sm.internal.operations.endpoint.Knowledge;
import dev.sm.internal.operations.endpoint.MigrationEndpoint;
import dev.sm.internal.operations.endpoint.Operators;
import dev.sm.internal.operations.endpoint.PushgatewayEndpoint;
import dev.sm.internal.operations.endpoint.SecretSettings;
import dev.sm.internal.operations.endpoint.ShardsEndpoint;
import dev.sm.internal.operations.event.Timeline;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.services.pushgateway.PushgatewayRingManager;
import dev.sm.internal.services.pushgateway.PushgatewayRouter;
import dev.sm.routing.ShardRouter;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.util.ClassUtils;

/**
 * Auto-configuration of the actuator endpoints for pools, shards and migrations.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(
		after = { SmAutoConfiguration.class, SmEventAutoConfiguration.class, SmPushgatewayAutoConfiguration.class })
@ConditionalOnClass({ Endpoint.class, ConditionalOnAvailableEndpoint.class })
@ConditionalOnBean(SmProperties.class)
@Lazy
@Import(BodyLimitConfiguration.class)
public final class SmEndpointAutoConfiguration {

	@Bean
	@ConditionalOnAvailableEndpoint
	@ConditionalOnMissingBean
	ContinuumEndpoint continuumEndpoint(@Lazy ShardedTemplates templates) {
		return new ContinuumEndpoint(templates);
	}

	@Bean
	@ConditionalOnAvailableEndpoint
	@ConditionalOnMissingBean
	ShardsEndpoint shardsEndpoint(ShardingRuntime driver, ObjectProvider<OperatorLog> log, SmProperties properties,
			ObjectProvider<ShardRouter> router, ObjectProvider<Timeline> timeline) {
		Knowledge knowledge = new Knowledge(driver::status, (service, shard) -> {
			Timeline seen = timeline.getIfAvailable();
			Long since = (seen != null) ? seen.since(service, shard) : null;
			return (since != null) ? Instant.ofEpochMilli(since) : null;
		}, (service, key) -> shardFor(router.getObject().forService(service), key));
		return new ShardsEndpoint(driver::managers, log.getIfAvailable(() -> OperatorLog.NONE), operators(properties),
				knowledge);
	}

	private static String shardFor(ShardRouter router, String key) {
		try {
			return router.shardFor(key);
		}
		catch (IllegalStateException ex) {
			throw new IllegalArgumentException(ex.getMessage(), ex);
		}
	}

	@Bean
	@ConditionalOnAvailableEndpoint
	@ConditionalOnBean(PoolMigrations.class)
	@ConditionalOnMissingBean
	MigrationEndpoint migrationEndpoint(@Lazy ShardedTemplates templates, @Lazy PoolMigrations migrations,
			ObjectProvider<OperatorLog> log, SmProperties properties) {
		return new MigrationEndpoint(templates::names, migrations, log.getIfAvailable(() -> OperatorLog.NONE),
				operators(properties));
	}

	/** The settings for secrets, as in Boot's endpoints that show properties. */
	@Bean
	SecretSettings secretSettings() {
		return new SecretSettings();
	}

	private static Operators operators(SmProperties properties) {
		boolean secured = ClassUtils.isPresent(SmConsoleAutoConfiguration.SECURITY, null);
		return secured ? new Operators(properties.console().operatorRole()) : Operators.ANYBODY;
	}

	@Bean
	@ConditionalOnAvailableEndpoint
	@ConditionalOnBooleanProperty("sm.pushgateway.enabled")
	@ConditionalOnBean(PushgatewayRingManager.class)
	@ConditionalOnMissingBean
	PushgatewayEndpoint pushgatewayEndpoint(PushgatewayRouter router, PushgatewayRingManager driver) {
		return new PushgatewayEndpoint(router, driver::status);
	}

}
