package dev.sm.autoconfigure;

import dev.sm.autoconfigure.cache.CacheConfiguration;
import dev.sm.autoconfigure.cache.PoolRefreshConfiguration;
import dev.sm.autoconfigure.coordination.ConsulCoordinationConfiguration;
import dev.sm.autoconfigure.coordination.EtcdCoordinationConfiguration;
import dev.sm.autoconfigure.coordination.JdbcCoordinationConfiguration;
import dev.sm.autoconfigure.coordination.LocalCoordinationConfiguration;
import dev.sm.autoconfigure.coordination.MissingCoordinationConfiguration;
import dev.sm.autoconfigure.coordination.RaftCoordinationConfiguration;
import dev.sm.autoconfigure.coordination.RedisCoordinationConfiguration;
import dev.sm.autoconfigure.loadbalancer.MissingLoadBalancerConfiguration;
import dev.sm.autoconfigure.ownership.OwnershipConfiguration;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.autoconfigure.properties.UnknownPropertiesRegistrar;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportRuntimeHints;
import org.springframework.core.Ordered;

/**
 * Auto-configuration of coordination, ownership, routing and the sharded cache.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration
@Conditional(OnEnabledCondition.class)
@EnableConfigurationProperties(SmProperties.class)
@Import({ UnknownPropertiesRegistrar.class, LocalCoordinationConfiguration.class, JdbcCoordinationConfiguration.class,
		RedisCoordinationConfiguration.class, EtcdCoordinationConfiguration.class,
		ConsulCoordinationConfiguration.class, RaftCoordinationConfiguration.class,
		MissingCoordinationConfiguration.class, OwnershipConfiguration.class, CacheConfiguration.class,
		PoolRefreshConfiguration.class, MissingLoadBalancerConfiguration.class })
@ImportRuntimeHints(SmRuntimeHints.class)
public final class SmAutoConfiguration {

}
