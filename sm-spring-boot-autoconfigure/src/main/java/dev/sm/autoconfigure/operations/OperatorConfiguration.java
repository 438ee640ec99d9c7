package dev.sm.autoconfigure.operations;

import java.time.Duration;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.ShardedTemplates;
import dev.sm.event.OperatorLog;
import dev.sm.internal.call.Peers;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.operations.diagnostics.Orphans;
import dev.sm.internal.operations.event.Timeline;
import dev.sm.internal.operations.operator.KeyService;
import dev.sm.internal.operations.operator.OperatorService;
import dev.sm.internal.ownership.lifecycle.CreatedBeans;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.job.Jobs;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** Configuration of what the endpoints and the console share. */
@Configuration(proxyBeanMethods = false)
@Lazy
class OperatorConfiguration {

	static final boolean SECURED = ClassUtils.isPresent("org.springframework.security.web.FilterChainProxy",
			OperatorConfiguration.class.getClassLoader());

	@Bean
	@ConditionalOnMissingBean
	OperatorService smOperatorService(ShardingRuntime runtime, ObjectProvider<Timeline> timeline,
			@Lazy ShardedTemplates templates, ObjectProvider<PoolMigrations> migrations, ObjectProvider<Jobs> jobs,
			MessageRuntime messages, ObjectProvider<OperatorLog> log, SmProperties properties,
			ConfigurableListableBeanFactory beans) {
		// Without Spring Security, no user has a role.
		return new OperatorService(runtime.managers(), runtime::status, runtime.configuredCounts(),
				timeline.getIfAvailable(() -> new Timeline(System::currentTimeMillis, Duration.ZERO)), templates,
				() -> !CreatedBeans.of(beans, ShardedTemplates.class).isEmpty(), migrations::getIfAvailable,
				jobs::getObject, messages, () -> CreatedBeans.of(beans, Orphans.class),
				log.getIfAvailable(() -> OperatorLog.NONE), SECURED ? properties.console().operatorRole() : null);
	}

	@Bean
	KeyService smKeyService(OperatorService operator, MessageRuntime messages, Peers peers, SmProperties properties,
			Environment environment) {
		return new KeyService(operator, messages, peers, properties.determineService(environment));
	}

}
