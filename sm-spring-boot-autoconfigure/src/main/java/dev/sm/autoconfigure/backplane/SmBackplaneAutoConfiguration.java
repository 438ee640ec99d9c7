package dev.sm.autoconfigure.backplane;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.backplane.Broadcasts;
import dev.sm.internal.backplane.Backplane;
import dev.sm.internal.backplane.CommitPostProcessor;
import dev.sm.internal.backplane.DefaultBroadcasts;
import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.concurrent.ThreadScheduler;
import dev.sm.internal.operations.health.SmBackplaneHealthIndicator;
import dev.sm.internal.operations.metrics.BackplaneMetrics;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.peer.PeerDirectory;
import dev.sm.json.ValueMapper;
import io.micrometer.core.instrument.binder.MeterBinder;

import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;

/** Auto-configuration of broadcasts, and of what is built on them. */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class)
@ConditionalOnClass(Broadcasts.class)
@ConditionalOnBean(SmProperties.class)
@Import({ CachesConfiguration.class, StompConfiguration.class, ClientConnectionsConfiguration.class })
public final class SmBackplaneAutoConfiguration {

	static final String SCHEDULER = "smBackplaneTicker";

	/**
	 * Has platform threads, because busy virtual threads of the application would delay
	 * polls until this instance counts as behind.
	 */
	@Bean(name = SCHEDULER, defaultCandidate = false)
	ThreadScheduler smBackplaneTicker(ApplicationContext context) {
		return new ThreadScheduler("sm-backplane", false, context.getClassLoader());
	}

	@Bean
	Backplane smBackplane(@Qualifier(SCHEDULER) BackgroundScheduler scheduler) {
		return new Backplane(scheduler);
	}

	@Bean
	@ConditionalOnMissingBean
	Broadcasts smBroadcasts(Backplane backplane, ValueMapper mapper, ShardingRuntime runtime, SmProperties properties,
			Environment environment) {
		String service = properties.determineService(environment);
		return new DefaultBroadcasts(backplane, mapper,
				() -> PeerDirectory.readInstances(runtime, service, Backplane.TARGET));
	}

	@Bean
	static CommitPostProcessor smBackplaneCommitPostProcessor() {
		return new CommitPostProcessor();
	}

	@Bean
	JoinLifecycle smBackplaneJoin(Backplane backplane) {
		return new JoinLifecycle(backplane);
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(MeterBinder.class)
	static class MetricsConfiguration {

		@Bean
		BackplaneMetrics smBackplaneMetrics(Backplane backplane) {
			return new BackplaneMetrics(backplane);
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class })
	static class HealthConfiguration {

		@Bean
		@ConditionalOnEnabledHealthIndicator("sm-backplane")
		@ConditionalOnMissingBean(name = "smBackplaneHealthIndicator")
		SmBackplaneHealthIndicator smBackplaneHealthIndicator(Backplane backplane) {
			return new SmBackplaneHealthIndicator(backplane);
		}

	}

}
