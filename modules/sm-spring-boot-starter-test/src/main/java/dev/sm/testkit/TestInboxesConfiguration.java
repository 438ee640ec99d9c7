package dev.sm.testkit;

import java.time.Clock;

import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.json.ValueMapper;
import dev.sm.message.Inboxes;
import io.micrometer.observation.ObservationRegistry;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Primary;
import org.springframework.core.convert.support.DefaultConversionService;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.function.SingletonSupplier;

/**
 * The beans of {@link AutoConfigureInboxes}: sm's real inboxes, with threads that a test
 * can wait for, and rows that belong to this context alone.
 */
@Conditional(TestInboxesConfiguration.OnSmEnabled.class)
class TestInboxesConfiguration {

	@Bean
	static TestSenders smTestSenders(BeanFactory beans) {
		return new TestSenders(SingletonSupplier.of(() -> beans.getBean(TestDeliveries.class)));
	}

	@Bean
	TestDeliveries smTestDeliveries(MessageRuntime.Settings settings, ShardingRuntime sharding,
			BackgroundScheduler scheduler, ObjectProvider<Clock> clock, BeanFactory beans) {
		return new TestDeliveries(settings, sharding, new PausableScheduler(scheduler),
				SingletonSupplier.of(() -> TestRows.of(beans)),
				SingletonSupplier.of(() -> clock.getIfUnique(Clock::systemUTC)));
	}

	@Bean
	@Primary
	MessageRuntime smTestMessageRuntime(TestDeliveries deliveries) {
		return deliveries.runtime();
	}

	@Bean
	@Lazy
	Inboxes smTestInboxes(TestDeliveries deliveries, TestSenders senders, ValueMapper mapper,
			ObjectProvider<ObservationRegistry> observations, ListableBeanFactory beans) {
		return senders.watch(deliveries.runtime()
			.inboxes(() -> new MessageRuntime.Resources(deliveries.rows().table(), new KeyTraffic(System::nanoTime),
					mapper, deliveries.clock(), observations.getIfUnique(() -> ObservationRegistry.NOOP), beans)));
	}

	/** Converts the switch as the binder does, whereas Boot's conditions compare text. */
	static final class OnSmEnabled implements Condition {

		@Override
		public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
			String enabled = context.getEnvironment().getProperty("sm.enabled", "true");
			return Boolean.TRUE.equals(DefaultConversionService.getSharedInstance().convert(enabled, Boolean.class));
		}

	}

}
