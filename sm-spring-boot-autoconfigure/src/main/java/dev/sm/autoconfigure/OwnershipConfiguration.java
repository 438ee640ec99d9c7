package dev.sm.autoconfigure;

import java.time.Duration;

import dev.sm.autoconfigure.properties.ParticipantProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.concurrent.ThreadScheduler;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.coordination.StoreDecorator;
import dev.sm.internal.coordination.StoreDescription;
import dev.sm.internal.coordination.polling.PollingCoordinationStore;
import dev.sm.internal.job.JobRuntime;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ShardLifecycleInterceptor;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.routing.DefaultShardRouter;
import dev.sm.job.Jobs;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.thread.Threading;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;

/** Configuration of shard ownership and of the router to the owners. */
@Configuration(proxyBeanMethods = false)
@Import({ KeyedStatesConfiguration.class, InboxesConfiguration.class })
class OwnershipConfiguration {

	private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

	private final SmProperties properties;

	private final ConfigurableApplicationContext context;

	private final String service;

	OwnershipConfiguration(SmProperties properties, ConfigurableApplicationContext context) {
		this.properties = properties;
		this.context = context;
		this.service = properties.determineService(context.getEnvironment());
	}

	@Bean
	StoreDescription smStoreDescription(CoordinationStore store) {
		return CoordinationChoice.describe(store, this.context);
	}

	@Bean
	OwnershipSettings smOwnershipSettings(Environment environment) {
		ParticipantProperties participant = this.properties.participant();
		return new OwnershipSettings(this.properties.coordination().prefix(),
				this.properties.coordination().fenceSuffix(), Identity.application(this.properties, this.context),
				Identity.participantId(participant.id(), environment), null, participant.zone(), participant.weight(),
				participant.maxShards(), participant.tags(), participant.enabled(),
				this.properties.coordination().sessionTtl(), REQUEST_TIMEOUT);
	}

	@Bean
	KeyTraffic smKeyTraffic() {
		return new KeyTraffic(System::nanoTime);
	}

	@Bean
	OwnedServices smOwnedServices() {
		return OwnedServices.of(this.properties, this.service, this.context);
	}

	@Bean
	ShardingRuntime smShardingRuntime(CoordinationStore store, OwnershipSettings settings, OwnedServices services,
			ObjectProvider<StoreDecorator> decorators, Environment environment) {
		CoordinationStore decorated = store;
		for (StoreDecorator decorator : decorators) {
			decorated = decorator.decorate(decorated);
		}
		ShardingRuntime runtime = new ShardingRuntime(decorated, settings, services.settings(),
				Threads.threadPerTask("sm-handler-", Threading.VIRTUAL.isActive(environment)));
		if (store instanceof PollingCoordinationStore polled) {
			runtime.trust(polled.witness());
		}
		return runtime;
	}

	/**
	 * Jobs have their own, because many of them keep a timer so busy that it would delay
	 * messages.
	 */
	@Bean(defaultCandidate = false)
	ThreadScheduler smJobTicker(Environment environment) {
		return new ThreadScheduler("sm-job", Threading.VIRTUAL.isActive(environment), this.context.getClassLoader());
	}

	@Bean(ShardCallbacks.JOB_RUNTIME)
	JobRuntime smJobRuntime(OwnershipSettings settings, @Qualifier("smJobTicker") BackgroundScheduler scheduler,
			ShardingRuntime runtime) {
		return new JobRuntime(runtime.store(), settings, scheduler, (service) -> runtime.manager(service).known(),
				this.properties.jobs().enabled());
	}

	@Bean
	Jobs smJobs(JobRuntime runtime) {
		return runtime.jobs();
	}

	@Bean
	ApplicationReadiness smApplicationReadiness(ShardingRuntime runtime, JobRuntime jobs, MessageRuntime messages,
			BackgroundScheduler scheduler) {
		return new ApplicationReadiness(runtime, jobs, messages, scheduler);
	}

	@Bean
	OwnershipLifecycle smOwnershipLifecycle(ShardingRuntime runtime, OwnedServices services, JobRuntime jobs,
			ObjectProvider<ShardLifecycleInterceptor> interceptors) {
		ShardCallbacks callbacks = new ShardCallbacks(this.context, this.service, services, jobs, interceptors);
		return new OwnershipLifecycle(this.properties, this.context, runtime, callbacks, jobs,
				services.refreshTimers(runtime));
	}

	@Bean
	SessionLifecycle smSessionLifecycle(ShardingRuntime runtime) {
		return new SessionLifecycle(runtime);
	}

	@Bean
	RenameCheck smRenameCheck(ShardingRuntime runtime, JobRuntime jobs) {
		return new RenameCheck(this.properties, this.context, runtime, jobs);
	}

	@Bean
	PreStopDelay smPreStopDelay(ObjectProvider<ApplicationAvailability> availability) {
		// Boot's record of the readiness must exist first, so that it receives each event
		// before this bean
		availability.getIfAvailable();
		return new PreStopDelay(this.properties.participant().stopDelay(), this.context);
	}

	@Bean
	@ConditionalOnMissingBean
	ShardManager smShardManager(ShardingRuntime runtime) {
		return runtime.manager(this.service);
	}

	@Bean
	@ConditionalOnMissingBean
	ShardRouter smShardRouter(ShardingRuntime runtime) {
		return new DefaultShardRouter(runtime.manager(this.service), runtime.configuredCounts());
	}

}
