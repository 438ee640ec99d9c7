package dev.sm.autoconfigure;

import dev.sm.autoconfigure.properties.ConditionalOnSwitch;
import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationStore;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportRuntimeHints;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;

/**
 * Auto-configuration of coordination, ownership, routing and the sharded cache.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration
@ConditionalOnSwitch(onByDefault = "sm.enabled")
@EnableConfigurationProperties(SmProperties.class)
@Import({ ConditionPropertiesCheck.Registrar.class, SchemaConfiguration.class, LocalCoordinationConfiguration.class,
		JdbcCoordinationConfiguration.class, RedisCoordinationConfiguration.class, EtcdCoordinationConfiguration.class,
		ConsulCoordinationConfiguration.class, RaftCoordinationConfiguration.class, OwnershipConfiguration.class,
		RedisNodesConfiguration.class, JdbcNodesConfiguration.class, CacheConfiguration.class,
		PoolRefreshConfiguration.class, ValuesConfiguration.class })
@DependsOn(ConditionPropertiesCheck.BEAN)
@ImportRuntimeHints(SmRuntimeHints.class)
public final class SmAutoConfiguration {

	SmAutoConfiguration() {
	}

	@Bean
	static ConfigurationPropertiesBindHandlerAdvisor smBindHandlerAdvisor() {
		return SettingsBinder::handler;
	}

	@Bean(StartChecks.BEAN)
	@Lazy(false)
	StartChecks smStartChecks(SmProperties properties, ApplicationContext context) {
		return new StartChecks(properties, context);
	}

	/** Fails the start, because the client library of the selected store is missing. */
	@Bean
	@ConditionalOnMissingBean
	@SuppressWarnings("DoNotCallSuggester") // only Spring calls it
	static CoordinationStore smCoordinationStore(ApplicationContext context) {
		throw CoordinationChoice.of(context).missingClient(context.getClassLoader());
	}

}
