package dev.sm.autoconfigure.operations;

import java.util.List;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.ConditionalOnSwitch;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.autoconfigure.services.SmPushgatewayAutoConfiguration;
import dev.sm.cache.ShardedTemplates;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.job.JobRuntime;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.operations.metrics.CacheMetrics;
import dev.sm.internal.operations.metrics.HandlerMetrics;
import dev.sm.internal.operations.metrics.HandoffMetrics;
import dev.sm.internal.operations.metrics.InboxMetrics;
import dev.sm.internal.operations.metrics.JobMetrics;
import dev.sm.internal.operations.metrics.OwnershipMetrics;
import dev.sm.internal.operations.metrics.PoolMetrics;
import dev.sm.internal.operations.metrics.PushgatewayMetrics;
import dev.sm.internal.operations.metrics.StoreMetrics;
import dev.sm.internal.operations.observation.CommandMeterBypass;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.services.pushgateway.PushgatewayRingManager;
import dev.sm.internal.state.StateRuntime;
import dev.sm.internal.state.receipt.RequestCounters;
import dev.sm.internal.state.writebehind.StateLosses;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter.MeterProvider;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.config.MeterFilter;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.ContextRefreshedEvent;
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
	OwnershipMetrics smOwnershipMetrics(ShardingRuntime runtime) {
		return new OwnershipMetrics(runtime);
	}

	/** A binder bean would be bound before jobs, their service and inboxes are found. */
	@Bean
	ApplicationListener<ContextRefreshedEvent> smLateMetrics(JobRuntime jobs, MessageRuntime messages,
			BackgroundScheduler scheduler, ShardingRuntime runtime, OwnershipMetrics ownership,
			ObjectProvider<MeterRegistry> registries, ApplicationContext context) {
		return (event) -> registries.ifUnique((registry) -> {
			// a child context, such as that of the management port, reports here too
			if (!event.getApplicationContext().equals(context)) {
				return;
			}
			new JobMetrics(jobs, () -> runtime.status().valid()).bindTo(registry);
			new InboxMetrics(messages::countsBacklogs, messages::backlog, (inbox) -> messages.workers(inbox).busy(),
					scheduler)
				.bindTo(registry, messages.names());
			ownership.bindServices(registry);
			new HandoffMetrics(runtime.services()).bindTo(registry);
		});
	}

	/** The timer of calls cannot tell a slow call from a future that waits by design. */
	@Bean
	MeterBinder smCallMetrics(KeyTraffic traffic) {
		return Gauge.builder("sm.call.slow", traffic, (each) -> (double) each.report().calls().slow())
			.description("Calls from this instance in the last minute that took a second or more")::register;
	}

	@Bean
	MeterBinder smStateMetrics(StateRuntime states) {
		return (registry) -> {
			FunctionCounter.builder("sm.state.losses", states.losses(), StateLosses::count)
				.description("Shards whose former owner may not have written its last write-behind updates")
				.register(registry);
			FunctionCounter.builder("sm.state.requests.repeated", states.requestCounters(), RequestCounters::repeated)
				.description("Requests that got the stored answer of an earlier request with the same id")
				.register(registry);
			FunctionCounter.builder("sm.state.requests.reused", states.requestCounters(), RequestCounters::reused)
				.description("Requests that were refused, because their id had committed with another fingerprint")
				.register(registry);
			FunctionCounter.builder("sm.state.groups.rejected", states, StateRuntime::rejectedGroups)
				.description("Groups of durable writes that the database rejected, and that were retried separately")
				.register(registry);
			Gauge.builder("sm.state.live.objects", states, StateRuntime::liveObjectCount)
				.description("Live objects on this instance")
				.register(registry);
			MeterProvider<DistributionSummary> groups = DistributionSummary.builder("sm.state.rows.group.size")
				.description("Updates of a row that have shared one transaction")
				.withRegistry(registry);
			states.rows().onGroup((table, callers) -> groups.withTag("table", table).record(callers));
		};
	}

	@Bean
	HandlerMetrics smHandlerMetrics() {
		return new HandlerMetrics();
	}

	@Bean
	CacheMetrics smCacheMetrics() {
		return new CacheMetrics();
	}

	/**
	 * Binds the meters of pools when their lazy bean is created. A binder bean would
	 * create it.
	 */
	@Bean
	static BeanPostProcessor smPoolMetricsPostProcessor(ObjectProvider<MeterRegistry> registry) {
		return new BeanPostProcessor() {

			@Override
			public Object postProcessAfterInitialization(Object bean, String name) {
				if (bean instanceof ShardedTemplates templates) {
					registry.ifUnique(new PoolMetrics(templates,
							(bean instanceof Pools pools) ? pools.migrations() : null)::bindTo);
				}
				return bean;
			}

		};
	}

	@Bean
	HandoffMetrics smHandoffMetrics(ShardingRuntime runtime) {
		return new HandoffMetrics(List.copyOf(runtime.services()));
	}

	@Bean
	StoreMetrics smStoreMetrics() {
		return new StoreMetrics();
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
	CommandMeterBypass smCommandMeterBypass() {
		return new CommandMeterBypass();
	}

	/** Separate, because its method names classes of an optional module. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(PushgatewayRingManager.class)
	@ConditionalOnSwitch("sm.pushgateway.enabled")
	static class PushgatewayMetricsConfiguration {

		@Bean
		@ConditionalOnBean(PushgatewayRingManager.class)
		PushgatewayMetrics smPushgatewayMetrics(PushgatewayRingManager ring) {
			return new PushgatewayMetrics(ring::status);
		}

	}

}
