package dev.sm.autoconfigure;

import java.time.Duration;

import dev.sm.autoconfigure.properties.ParticipantProperties;
import dev.sm.autoconfigure.properties.ProgramChecks;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.coordination.StoreDecorator;
import dev.sm.internal.handler.HandlerExecutors;
import dev.sm.internal.handler.ShardRefreshTimer;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ShardCallInterceptor;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.routing.DefaultShardRouter;
import dev.sm.internal.state.ShardStates;
import dev.sm.manager.ShardManager;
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

/**
 * Configuration of shard ownership and of the router to the owners. Its beans are lazy:
 * {@link OwnershipLifecycle} creates them if the application uses ownership.
 */
@Configuration(proxyBeanMethods = false)
@Lazy
@Import(StatesConfiguration.class)
class OwnershipConfiguration {

	private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

	private final SmProperties properties;

	private final ConfigurableApplicationContext context;

	OwnershipConfiguration(SmProperties properties, ConfigurableApplicationContext context) {
		this.properties = properties;
		this.context = context;
	}

	@Bean
	@ConditionalOnMissingBean
	OwnershipSettings ownershipSettings(Environment environment) {
		ParticipantProperties participant = this.properties.participant();
		return new OwnershipSettings(this.properties.coordination().prefix(),
				Identity.participantId(participant.id(), environment), null, participant.zone(), participant.weight(),
				participant.maxShards(), participant.tags(), participant.enabled(),
				this.properties.coordination().sessionTtl(), REQUEST_TIMEOUT);
	}

	@Bean
	OwnedServices ownedServices() {
		return OwnedServices.of(this.properties, this.context);
	}

	@Bean(destroyMethod = "close")
	@ConditionalOnMissingBean
	ShardingRuntime ownershipDriver(CoordinationStore coordinationStore, OwnershipSettings ownershipSettings,
			OwnedServices ownedServices, ObjectProvider<StoreDecorator> decorators,
			OwnershipLifecycle ownershipLifecycle, Environment environment) {
		CoordinationStore decorated = decorators.stream()
			.reduce(coordinationStore, (inner, outer) -> outer.decorate(inner), (one, other) -> other);
		ShardingRuntime driver = new ShardingRuntime(decorated, ownershipSettings, ownedServices.settings(),
				HandlerExecutors.create("sm-handler-", Threading.VIRTUAL.isActive(environment)));
		ownershipLifecycle.created(driver);
		return driver;
	}

	@Bean
	ShardScheduling shardScheduling(ShardingRuntime ownershipDriver, OwnershipSettings ownershipSettings,
			OwnedServices ownedServices, ObjectProvider<SimpleAsyncTaskSchedulerBuilder> builders,
			ObjectProvider<ObservationRegistry> observations) {
		ShardScheduling scheduling = new ShardScheduling(ownershipDriver, ownedServices, builders, observations);
		ownedServices.refreshIntervals()
			.forEach((service, interval) -> ownershipDriver
				.addListener(new ShardRefreshTimer(ownershipDriver.manager(service), ownershipSettings.participantId(),
						interval, scheduling::scheduler)));
		return scheduling;
	}

	@Bean
	@Lazy(false)
	OwnershipLifecycle ownershipLifecycle(ObjectProvider<ShardCallInterceptor> interceptors) {
		return new OwnershipLifecycle(this.properties, this.context, () -> callbacks(interceptors));
	}

	private ShardCallbacks callbacks(ObjectProvider<ShardCallInterceptor> interceptors) {
		String service = Identity.service(this.properties, this.context.getEnvironment());
		return new ShardCallbacks(this.context.getBeanFactory(), service, interceptors,
				this.context.getBean(ShardScheduling.class), this.context.getBean(ShardStates.class),
				ProgramChecks.urls(this.properties.shards(), service));
	}

	@Bean
	@Lazy(false)
	PreStopDelay stopDelay(ObjectProvider<ApplicationAvailability> availability) {
		return new PreStopDelay(this.properties.participant().stopDelay(), this.context, availability);
	}

	@Bean
	@ConditionalOnMissingBean
	ShardManager shardManager(ShardingRuntime ownershipDriver, Environment environment) {
		return ownershipDriver.manager(Identity.service(this.properties, environment));
	}

	@Bean
	@ConditionalOnMissingBean(ShardRouter.class)
	DefaultShardRouter shardRouter(ShardManager shardManager, OwnedServices ownedServices) {
		return new DefaultShardRouter(shardManager, ownedServices.counts());
	}

}
