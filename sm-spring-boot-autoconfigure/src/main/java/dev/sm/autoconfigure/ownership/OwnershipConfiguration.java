package dev.sm.autoconfigure.ownership;

import java.time.Duration;

import dev.sm.autoconfigure.properties.Identity;
import dev.sm.autoconfigure.properties.ParticipantProperties;
import dev.sm.autoconfigure.properties.ProgramChecks;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationStore;
import dev.sm.handler.HandlerExecutors;
import dev.sm.handler.state.ShardStates;
import dev.sm.manager.OwnershipSettings;
import dev.sm.manager.ShardCallInterceptor;
import dev.sm.manager.ShardManager;
import dev.sm.manager.runtime.OwnershipDriver;
import dev.sm.routing.DefaultShardRouter;
import dev.sm.routing.ShardRouter;
import io.micrometer.observation.ObservationRegistry;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.task.SimpleAsyncTaskSchedulerBuilder;
import org.springframework.boot.thread.Threading;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/** Configuration of shard ownership and of the router to the owners. */
@Configuration(proxyBeanMethods = false)
@Import(StatesConfiguration.class)
public class OwnershipConfiguration {

	private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

	@Bean
	@ConditionalOnMissingBean
	OwnershipSettings ownershipSettings(SmProperties properties, Environment environment) {
		ParticipantProperties participant = properties.participant();
		return new OwnershipSettings(properties.coordination().prefix(),
				Identity.participantId(participant.id(), environment), null, participant.zone(), participant.weight(),
				participant.maxShards(), participant.tags(), participant.enabled(),
				properties.coordination().sessionTtl(), REQUEST_TIMEOUT);
	}

	@Bean
	OwnedServices ownedServices(SmProperties properties, ConfigurableApplicationContext context) {
		return OwnedServices.of(properties, context);
	}

	@Bean(destroyMethod = "close")
	@ConditionalOnMissingBean
	OwnershipDriver ownershipDriver(CoordinationStore store, OwnershipSettings settings, OwnedServices services,
			ObjectProvider<StoreDecorator> decorators, Environment environment) {
		CoordinationStore decorated = decorators.stream()
			.reduce(store, (inner, outer) -> outer.decorate(inner), (one, other) -> other);
		return new OwnershipDriver(decorated, settings, services.settings(),
				HandlerExecutors.create("sm-handler-", Threading.VIRTUAL.isActive(environment)));
	}

	@Bean
	ShardScheduling shardScheduling(OwnershipDriver driver, OwnershipSettings settings, OwnedServices services,
			ObjectProvider<SimpleAsyncTaskSchedulerBuilder> builders,
			ObjectProvider<ObservationRegistry> observations) {
		ShardScheduling scheduling = new ShardScheduling(driver, services, builders, observations);
		services.refreshIntervals()
			.forEach((service, interval) -> driver.addListener(new ShardRefreshTimer(driver.manager(service),
					settings.participantId(), interval, scheduling::scheduler)));
		return scheduling;
	}

	@Bean
	@Lazy(false)
	OwnershipLifecycle ownershipLifecycle(OwnershipDriver driver, SmProperties properties,
			ObjectProvider<ShardCallInterceptor> interceptors, ShardScheduling scheduling, ShardStates states,
			ConfigurableApplicationContext context) {
		String service = Identity.service(properties, context.getEnvironment());
		ShardCallbacks callbacks = new ShardCallbacks(context.getBeanFactory(), service, interceptors, scheduling,
				states, ProgramChecks.urls(properties.shards(), service));
		return new OwnershipLifecycle(driver, properties, callbacks, states, context);
	}

	@Bean
	@Lazy(false)
	PreStopDelay stopDelay(SmProperties properties, ConfigurableApplicationContext context,
			ObjectProvider<ApplicationAvailability> availability) {
		return new PreStopDelay(properties.participant().stopDelay(), context, availability);
	}

	@Bean
	@ConditionalOnMissingBean
	ShardManager shardManager(OwnershipDriver driver, SmProperties properties, Environment environment) {
		return driver.manager(Identity.service(properties, environment));
	}

	/**
	 * Lazy, because an application without routing need not know the owners of all
	 * shards.
	 */
	@Bean
	@Lazy
	@ConditionalOnMissingBean(ShardRouter.class)
	DefaultShardRouter shardRouter(ShardManager manager, OwnedServices services) {
		return new DefaultShardRouter(manager, services.counts());
	}

}
