package dev.sm.autoconfigure.operations;

import dev.sm.autoconfigure.OwnedServices;
import dev.sm.autoconfigure.OwnershipLifecycle;
import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.autoconfigure.services.SmPushgatewayAutoConfiguration;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.ShardedTemplates;
import dev.sm.internal.coordination.StoreDecorator;
import dev.sm.internal.operations.metrics.CacheMetrics;
import dev.sm.internal.operations.metrics.HandlerMetrics;
import dev.sm.internal.operations.metrics.HandoffMetrics;
import dev.sm.internal.operations.metrics.OwnershipMetrics;
import dev.sm.internal.operations.metrics.PoolMetrics;
import dev.sm.internal.operations.metrics.PushgatewayMetrics;
import dev.sm.internal.operations.metrics.StoreMetrics;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.services.pushgateway.PushgatewayRingManager;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.config.MeterFilter;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;

/**
 * Auto-configuration of the metrics of ownership, handlers and pools.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = { SmAutoConfiguration.class, SmPushgatewayAutoConfiguration.class },
		afterName = { "org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration",
				"org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration" })
@ConditionalOnClass(MeterRegistry.class)
@ConditionalOnBean({ SmProperties.class, MeterRegistry.class })
public final class SmMetricsAutoConfiguration {

	@Bean
	@ConditionalOnMissingBean
	OwnershipMetrics ownershipMetrics(OwnershipLifecycle ownershipLifecycle, OwnershipSettings ownershipSettings,
			OwnedServices ownedServices) {
		return new OwnershipMetrics(ownershipSettings.participantId(), ownedServices.names(),
				() -> ownershipLifecycle.driver().status(), (service) -> ownershipLifecycle.driver().manager(service),
				(service) -> ownershipLifecycle.driver().lateDrops(service));
	}

	@Bean
	@ConditionalOnMissingBean
	HandlerMetrics handlerMetrics() {
		return new HandlerMetrics();
	}

	@Bean
	@ConditionalOnMissingBean
	CacheMetrics cacheMetrics() {
		return new CacheMetrics();
	}

	@Bean
	@ConditionalOnMissingBean
	PoolMetrics poolMetrics(ShardedTemplates shardedTemplates, ObjectProvider<PoolMigrations> migrations) {
		return new PoolMetrics(shardedTemplates, migrations.getIfAvailable());
	}

	@Bean
	@ConditionalOnMissingBean
	HandoffMetrics handoffMetrics(OwnedServices ownedServices) {
		return new HandoffMetrics(ownedServices.names());
	}

	@Bean
	@ConditionalOnMissingBean
	StoreMetrics storeMetrics() {
		return new StoreMetrics();
	}

	@Bean
	@Lazy
	StoreDecorator timedStore(StoreMetrics storeMetrics) {
		return storeMetrics::timed;
	}

	/**
	 * Disables the timers of observations, because commands and handlers have their own
	 * timers.
	 */
	@Bean
	@ConditionalOnMissingBean(name = "smObservationMeterFilter")
	MeterFilter smObservationMeterFilter() {
		return MeterFilter
			.deny((id) -> id.getName().startsWith("sm.cache.command") || id.getName().startsWith("sm.handler.call"));
	}

	@Bean
	@ConditionalOnBooleanProperty("sm.pushgateway.enabled")
	@ConditionalOnBean(PushgatewayRingManager.class)
	@ConditionalOnMissingBean
	PushgatewayMetrics pushgatewayMetrics(PushgatewayRingManager driver) {
		return new PushgatewayMetrics(driver::status);
	}

}
