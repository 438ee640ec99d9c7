package dev.sm.autoconfigure.operations;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.cache.ShardedTemplates;
import dev.sm.internal.call.RunningCalls;
import dev.sm.internal.coordination.StoreDescription;
import dev.sm.internal.fence.DatabaseMonitor;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.operations.health.SmCacheHealthIndicator;
import dev.sm.internal.operations.health.SmHealthIndicator;
import dev.sm.internal.operations.health.WriteRefusals;
import dev.sm.internal.ownership.lifecycle.CreatedBeans;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.state.StateRuntime;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;

/**
 * Auto-configuration of the health indicators for coordination, ownership and pools.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class)
@ConditionalOnClass({ HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class })
@ConditionalOnBean(SmProperties.class)
public final class SmHealthAutoConfiguration {

	@Bean
	WriteRefusals smWriteRefusals() {
		return new WriteRefusals(System::nanoTime);
	}

	@Bean
	@ConditionalOnEnabledHealthIndicator("sm")
	@ConditionalOnMissingBean(name = "smHealthIndicator")
	SmHealthIndicator smHealthIndicator(StoreDescription store, WriteRefusals refusals, ShardingRuntime runtime,
			StateRuntime states, ObjectProvider<RunningCalls> calls, MessageRuntime messages,
			ConfigurableListableBeanFactory beans) {
		return new SmHealthIndicator(store, refusals, runtime, states.losses(), calls.getIfAvailable(), messages,
				() -> CreatedBeans.of(beans, DatabaseMonitor.class).stream().anyMatch(DatabaseMonitor::isReadOnly));
	}

	@Bean
	@ConditionalOnEnabledHealthIndicator("sm-cache")
	@ConditionalOnMissingBean(name = "smCacheHealthIndicator")
	SmCacheHealthIndicator smCacheHealthIndicator(ConfigurableListableBeanFactory beans) {
		return new SmCacheHealthIndicator(() -> CreatedBeans.of(beans, ShardedTemplates.class).stream().findFirst());
	}

}
