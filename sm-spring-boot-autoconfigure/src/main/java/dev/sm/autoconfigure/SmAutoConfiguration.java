package dev.sm.autoconfigure;

import java.util.Set;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.operations.diagnostics.ClientLibrary;
import dev.sm.internal.operations.diagnostics.InvalidPropertyException;
import dev.sm.internal.operations.diagnostics.StartFailureException;

import org.springframework.aot.hint.annotation.RegisterReflectionForBinding;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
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
// matches every value but "false", so that a typing error fails the start and does not
// disable sm
@ConditionalOnProperty(name = "sm.enabled", matchIfMissing = true)
@EnableConfigurationProperties(SmProperties.class)
@Import({ UnknownPropertiesRegistrar.class, ConditionPropertiesCheck.Registrar.class, SchemaConfiguration.class,
		LocalCoordinationConfiguration.class, JdbcCoordinationConfiguration.class, RedisCoordinationConfiguration.class,
		EtcdCoordinationConfiguration.class, ConsulCoordinationConfiguration.class, RaftCoordinationConfiguration.class,
		OwnershipConfiguration.class, RedisNodesConfiguration.class, JdbcNodesConfiguration.class,
		CacheConfiguration.class, PoolRefreshConfiguration.class })
@DependsOn(ConditionPropertiesCheck.BEAN)
@ImportRuntimeHints(SmRuntimeHints.class)
public final class SmAutoConfiguration {

	SmAutoConfiguration(SmProperties properties, ApplicationContext context) {
		if (!properties.enabled()) {
			throw InvalidPropertyException.of("sm.enabled", context.getEnvironment().getProperty("sm.enabled"),
					"true or false");
		}
		ApplicationContext parent = context.getParent();
		if (parent != null && parent.containsBean(ApplicationJobs.RUNTIME)) {
			throw new StartFailureException("Both an application context and its parent would run sm.",
					"Enable auto-configuration only in the context that has the handlers and jobs.", null);
		}
		Set<String> services = properties.routing().services().keySet();
		if (!services.isEmpty() && !ClientLibrary.LOAD_BALANCER.isPresent(context.getClassLoader())) {
			throw ClientLibrary.LOAD_BALANCER.missing("sm.routing.services", services.iterator().next());
		}
	}

	@Bean
	@Lazy(false)
	@RegisterReflectionForBinding(SmProperties.class)
	PropertyEffectCheck smPropertyEffectCheck(SmProperties properties, ConfigurableApplicationContext context) {
		PropertyEffectCheck check = new PropertyEffectCheck(properties, context);
		check.checkConfiguration();
		return check;
	}

	/** Fails the start, because the client library of the selected store is missing. */
	@Bean
	@ConditionalOnMissingBean
	@SuppressWarnings("DoNotCallSuggester") // only Spring calls it
	static CoordinationStore smCoordinationStore(ApplicationContext context) {
		throw CoordinationChoice.of(context).missingClient();
	}

}
