package dev.sm.internal.message;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.SmTransactionAutoConfiguration;
import dev.sm.fixture.DatabaseBeans;
import dev.sm.internal.call.Instances;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** What an application needs for an inbox, and what it gets. */
@Tag("full")
class InboxStartTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmTransactionAutoConfiguration.class))
		.withPropertyValues("spring.application.name=mail", "sm.coordination.type=local", "sm.shards.count=2")
		.withUserConfiguration(Mail.class);

	private final ApplicationContextRunner withDatabase = this.runner
		.withUserConfiguration(SimulatedInboxTests.Database.class);

	@Test
	void inboxNeedsADatabaseAndFixedShards() {
		this.runner
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("there is no DataSource"));
		this.withDatabase.withPropertyValues("sm.shards.count=0")
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("needs fixed shards"));
	}

	@Test
	void mistakesAreRefusedWhereTheyAreMade() {
		this.withDatabase.run((context) -> {
			Inboxes inboxes = context.getBean(Inboxes.class);
			assertThatIllegalArgumentException().isThrownBy(() -> new Mail(inboxes))
				.withMessageContaining("declared twice");
			assertThatIllegalArgumentException()
				.isThrownBy(() -> inboxes.atLeastOnce("a b", String.class, Delivery::key));
			assertThatIllegalArgumentException()
				.isThrownBy(() -> context.getBean(Mail.class).inbox.send("\ud83d", "text"));
			assertThatIllegalArgumentException().isThrownBy(
					() -> inboxes.atLeastOnce("tasks", Runnable.class, Delivery::key).send("key", Thread::yield));
		});
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void underLazyInitializationAnInboxIsDeclaredAtTheStartOrReported(CapturedOutput log) {
		try (Instances instances = new Instances()) {
			ConfigurableApplicationContext context = instances.start("a",
					List.of(DatabaseBeans.class, Mail.class, ByField.class, BySetter.class, ByFactory.class),
					"spring.main.lazy-initialization=true", "sm.coordination.type=local",
					"database=jdbc:h2:mem:lazy-inboxes");
			assertThat(context.getBean(MessageRuntime.class).names()).containsExactly("factory", "field", "mail",
					"setter");
			assertThat(log).doesNotContain("only after the start");
			context.getBean("byLookup");
			assertThat(log).contains("'lookup' was declared only after the start");
		}
	}

	@Test
	void traceGoesFromTheSenderToTheListener() {
		CompletableFuture<String> trace = new CompletableFuture<>();
		ObservationRegistry registry = ObservationRegistry.create();
		registry.observationConfig().observationHandler(new ObservationHandler<>() {

			@Override
			public boolean supportsContext(Observation.Context context) {
				return context.getName().startsWith("sm.inbox");
			}

			@Override
			public void onStart(Observation.Context context) {
				if (context instanceof SenderContext<?> sender) {
					inject(sender);
				}
				else {
					trace.complete(extract((ReceiverContext<?>) context));
				}
			}

		});
		this.withDatabase.withBean(ObservationRegistry.class, () -> registry).run((context) -> {
			context.getBean(Mail.class).inbox.send("ada", "hello");
			assertThat(trace).succeedsWithin(Duration.ofSeconds(20)).isEqualTo("00:a");
		});
	}

	private static <C> void inject(SenderContext<C> context) {
		context.getSetter().set(context.getCarrier(), "baggage", "tenant=a");
		context.getSetter().set(context.getCarrier(), "traceparent", "00:a");
	}

	private static <C> String extract(ReceiverContext<C> context) {
		return context.getGetter().get(context.getCarrier(), "traceparent");
	}

	static class ByField implements InitializingBean {

		@Autowired
		private Inboxes inboxes;

		@Override
		public void afterPropertiesSet() {
			this.inboxes.atLeastOnce("field", String.class, Delivery::key);
		}

	}

	static class BySetter {

		@Autowired
		void setInboxes(ObjectProvider<Inboxes> inboxes) {
			inboxes.getObject().atLeastOnce("setter", String.class, Delivery::key);
		}

	}

	static class ByFactory {

		@Bean
		List<Inbox<String>> byParameter(Inboxes inboxes) {
			return List.of(inboxes.atLeastOnce("factory", String.class, Delivery::key));
		}

		@Bean
		List<Inbox<String>> byLookup(BeanFactory beans) {
			return List.of(beans.getBean(Inboxes.class).atLeastOnce("lookup", String.class, Delivery::key));
		}

	}

	static class Mail {

		final Inbox<String> inbox;

		Mail(Inboxes inboxes) {
			this.inbox = inboxes.atLeastOnce("mail", String.class, Delivery::key);
		}

	}

}
