package dev.sm.autoconfigure;

import java.time.Clock;

import dev.sm.autoconfigure.properties.MessagesProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.call.Notifier;
import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.message.InboxListenerFactory;
import dev.sm.internal.message.ListeningShards;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.message.table.MessageTable;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.start.StartFailureException;
import dev.sm.json.ValueMapper;
import dev.sm.message.Inboxes;
import io.micrometer.observation.ObservationRegistry;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.util.function.SingletonSupplier;

/** Configuration of messages and timers. */
@Configuration(proxyBeanMethods = false)
class InboxesConfiguration {

	@Bean
	MessageRuntime.Settings smMessageSettings(SmProperties properties, Environment environment) {
		MessagesProperties messages = properties.messages();
		return new MessageRuntime.Settings(properties.determineService(environment), messages.pollInterval(),
				messages.concurrency(), messages.determineOwnWorkers());
	}

	@Bean
	MessageRuntime smMessageRuntime(MessageRuntime.Settings settings, ShardingRuntime runtime,
			BackgroundScheduler scheduler, ObjectProvider<Notifier> notifier) {
		return new MessageRuntime(settings, scheduler,
				new RunningCluster(runtime, settings.service(), SingletonSupplier.ofNullable(notifier::getIfAvailable)),
				new ListeningShards());
	}

	/** Lazy, because it needs Jackson. */
	@Bean
	@Lazy
	@ConditionalOnMissingBean
	Inboxes smInboxes(MessageRuntime runtime, ValueMapper mapper, ObjectProvider<MessageTable> tables,
			ObjectProvider<Clock> clock, ObjectProvider<ObservationRegistry> observations, ListableBeanFactory beans,
			KeyTraffic traffic) {
		return runtime.inboxes(() -> new MessageRuntime.Resources(tables.getIfAvailable(() -> {
			throw new StartFailureException(
					"An inbox keeps its messages in the application's database, and there is no DataSource with a "
							+ "transaction manager.",
					"Add spring-boot-starter-jdbc and the driver of your database. H2 is enough for one instance.",
					null);
		}), traffic, mapper, clock.getIfUnique(Clock::systemUTC),
				observations.getIfUnique(() -> ObservationRegistry.NOOP), beans));
	}

	@Bean
	static InboxListenerFactory smInboxListenerFactory(ConfigurableListableBeanFactory beans) {
		return new InboxListenerFactory(beans);
	}

	@Bean
	static LazyInitializationExcludeFilter smEagerListeners(ConfigurableListableBeanFactory beans) {
		return new EagerInboxes(beans);
	}

	private static final class RunningCluster implements MessageRuntime.Cluster {

		private final ShardingRuntime runtime;

		private final String service;

		private final SingletonSupplier<Notifier> notifier;

		RunningCluster(ShardingRuntime runtime, String service, SingletonSupplier<Notifier> notifier) {
			this.runtime = runtime;
			this.service = service;
			this.notifier = notifier;
		}

		@Override
		public int shardCount() {
			return this.runtime.manager(this.service).fixedShards().orElse(this.runtime.settings(this.service).count());
		}

		@Override
		public void participate() {
			this.runtime.manager(this.service).participate();
			// from now on, this instance follows the owners of all shards
			this.runtime.manager(this.service).describe();
		}

		@Override
		public void notifyOwner(String shardId, String notice) {
			Notifier port = this.notifier.get();
			if (port != null) {
				port.notifyOwner(this.service, shardId, notice);
			}
		}

	}

}
