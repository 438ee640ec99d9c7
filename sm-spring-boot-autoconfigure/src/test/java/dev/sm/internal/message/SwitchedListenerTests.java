package dev.sm.internal.message;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

import javax.sql.DataSource;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.message.JpaFixture.Notes;
import dev.sm.message.Delivery;
import dev.sm.message.InboxListener;
import dev.sm.message.RetryLaterException;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.aop.Advisor;
import org.springframework.aop.framework.AbstractAdvisingBeanPostProcessor;
import org.springframework.aop.interceptor.AsyncUncaughtExceptionHandler;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.AsyncConfigurer;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Runs the same bodies under Spring's annotations and under sm's, and compares the rows
 * that they leave. Each difference here is a line of {@code docs/switching.md}.
 */
class SwitchedListenerTests {

	@Nested
	@Tag("full")
	class PostgreSql extends Contract {

		@Override
		DatabaseServerFixture server() {
			return DatabaseServerFixture.postgreSql();
		}

	}

	@Nested
	@Tag("full")
	class MariaDb extends Contract {

		@Override
		DatabaseServerFixture server() {
			return DatabaseServerFixture.mariaDb();
		}

	}

	@TestInstance(TestInstance.Lifecycle.PER_CLASS)
	abstract static class Contract {

		private JpaFixture application;

		abstract DatabaseServerFixture server();

		@BeforeAll
		void start() {
			this.application = new JpaFixture(server(), Advice.class, Body.class, Before.class, After.class);
		}

		@AfterEach
		void clear() {
			this.application.deleteMessages();
		}

		@AfterAll
		void stop() {
			this.application.close();
		}

		Stream<Event> events() {
			List<Event> events = new ArrayList<>();
			for (Ending ending : Ending.values()) {
				for (boolean fallback : List.of(false, true)) {
					events.add(new Retried(new Script(ending, 2, fallback)));
					events.add(new Retried(new Script(ending, 3, fallback)));
					if (ending != Ending.THROWS_CHECKED) {
						events.add(new Plain(new Script(ending, 1, fallback)));
					}
					if (!ending.needsTransaction()) {
						events.add(new AfterCommit(new Script(ending, 2, fallback)));
						events.add(new Immediate(new Script(ending, 1, fallback)));
					}
				}
			}
			return events.stream();
		}

		@ParameterizedTest
		@MethodSource("events")
		void leavesTheSameRows(Event event) {
			boolean failedBefore = publish(event);
			assertThat(notes("after", event)).isEqualTo(notes("before", event));
			assertThat(this.application.messages("true")).as("events that come again").isEqualTo(failedBefore ? 1 : 0);
		}

		@Test
		void onlyTheLastTryCommitsWithItsTenantAndIsolation() {
			Event event = new Retried(new Script(Ending.THROWS, 2, false));
			publish(event);
			assertThat(notes("after", event)).containsExactly("acme: isolation 8", "acme: try 3");
		}

		@Test
		void checkedExceptionRollsBackUnlikeBeforeAndKeepsTheEvent() {
			Event event = new Plain(new Script(Ending.THROWS_CHECKED, 1, false));
			publish(event);
			assertThat(notes("before", event)).contains("acme: try 1");
			assertThat(notes("after", event)).isEmpty();
			assertThat(this.application.messages("error like '%IOException%'")).isOne();
		}

		@Test
		@ExtendWith(OutputCaptureExtension.class)
		void swallowedExceptionWarnsOnlyIfSpringWouldHaveCommitted(CapturedOutput log) {
			publish(new Plain(new Script(Ending.THROWS, 1, true)));
			assertThat(log).doesNotContain("advice has swallowed");
			Event event = new Plain(new Script(Ending.THROWS_CHECKED, 1, true));
			publish(event);
			assertThat(notes("after", event)).containsExactly("acme: fallback");
			assertThat(log).contains("advice has swallowed");
		}

		/**
		 * Waits for the first attempt of both, and returns whether Spring's has failed.
		 */
		private boolean publish(Event event) {
			Advice advice = this.application.context.getBean(Advice.class);
			advice.failed = false;
			this.application.inTransaction(() -> this.application.context.publishEvent(event));
			assertThat(advice.lastTask).succeedsWithin(Duration.ofSeconds(30));
			JpaFixture.eventually().until(() -> this.application.messages("attempts = 0") == 0);
			return advice.failed;
		}

		private List<String> notes(String side, Event event) {
			return this.application.notes(side + event.script().id());
		}

	}

	/** How a try ends, after it has written. */
	enum Ending {

		RETURNS, THROWS, THROWS_CHECKED, FAILS_TO_FLUSH, CATCHES_A_FAILED_SERVICE, ASKS_FOR_ROLLBACK,
		TIMES_OUT_BEFORE_A_STATEMENT, TIMES_OUT_AFTER_THE_LAST_STATEMENT;

		boolean needsTransaction() {
			return compareTo(ASKS_FOR_ROLLBACK) >= 0;
		}

	}

	/**
	 * @param tries how many tries have that ending; later ones return
	 * @param fallback whether advice outside the retries swallows a failure
	 */
	record Script(String id, String tenant, Ending ending, int tries, boolean fallback) {

		Script(Ending ending, int tries, boolean fallback) {
			this(UUID.randomUUID().toString(), "acme", ending, tries, fallback);
		}

	}

	interface Event {

		Script script();

	}

	record Plain(Script script) implements Event {
	}

	record Retried(Script script) implements Event {
	}

	record AfterCommit(Script script) implements Event {
	}

	record Immediate(Script script) implements Event {
	}

	static class Before {

		@Autowired
		Body body;

		/** These three annotations are what Modulith's stands for. */
		@Async
		@TransactionalEventListener
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		void on(Plain event) throws IOException {
			this.body.run("before", event.script());
		}

		@Async
		@TransactionalEventListener
		@Retryable(maxRetries = 2, delay = 0)
		@Transactional(propagation = Propagation.REQUIRES_NEW, isolation = Isolation.SERIALIZABLE, timeout = 600,
				rollbackFor = IOException.class)
		void on(Retried event) throws IOException {
			this.body.run("before", event.script());
		}

		@Async
		@TransactionalEventListener
		@Retryable(maxRetries = 2, delay = 0)
		void on(AfterCommit event) throws IOException {
			this.body.run("before", event.script());
		}

		@Async
		@EventListener
		void on(Immediate event) throws IOException {
			this.body.run("before", event.script());
		}

	}

	static class After {

		@Autowired
		Body body;

		@InboxListener(name = "with")
		@Transactional
		void on(Plain event, Delivery<Plain> delivery) throws IOException {
			runFirstAttempt(delivery);
		}

		@InboxListener(name = "with")
		@Retryable(maxRetries = 2, delay = 0)
		@Transactional(propagation = Propagation.REQUIRES_NEW, isolation = Isolation.SERIALIZABLE, timeout = 600,
				rollbackFor = IOException.class)
		void on(Retried event, Delivery<Retried> delivery) throws IOException {
			runFirstAttempt(delivery);
		}

		@InboxListener(name = "without", transactional = false)
		@Retryable(maxRetries = 2, delay = 0)
		void on(AfterCommit event, Delivery<AfterCommit> delivery) throws IOException {
			runFirstAttempt(delivery);
		}

		@InboxListener(name = "without", transactional = false)
		void on(Immediate event, Delivery<Immediate> delivery) throws IOException {
			runFirstAttempt(delivery);
		}

		/** Spring makes no further attempt with which a second one could be compared. */
		private void runFirstAttempt(Delivery<? extends Event> delivery) throws IOException {
			if (delivery.attempt() > 1) {
				throw new RetryLaterException(Duration.ofDays(1));
			}
			this.body.run("after", delivery.message().script());
		}

	}

	static class Body {

		private final Map<String, Integer> tries = new ConcurrentHashMap<>();

		@Autowired
		Notes notes;

		@Autowired
		DataSource dataSource;

		void run(String side, Script script) throws IOException {
			String subject = side + script.id();
			int number = this.tries.merge(subject, 1, Integer::sum);
			this.notes.add(subject, "try " + number);
			this.notes.addIsolation(subject);
			switch ((number <= script.tries()) ? script.ending() : Ending.RETURNS) {
				case RETURNS -> {
				}
				case THROWS -> throw new IllegalStateException("status 503");
				case THROWS_CHECKED -> throw new IOException("status 503");
				case FAILS_TO_FLUSH -> this.notes.add(subject, "too long".repeat(100));
				case CATCHES_A_FAILED_SERVICE -> assertThatIllegalStateException().isThrownBy(this.notes::fail);
				case ASKS_FOR_ROLLBACK -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
				case TIMES_OUT_BEFORE_A_STATEMENT -> {
					useUpTimeout();
					new JdbcTemplate(this.dataSource).execute("select 1");
				}
				case TIMES_OUT_AFTER_THE_LAST_STATEMENT -> useUpTimeout();
			}
		}

		/** Stands for slow work, by moving the deadline if the transaction has one. */
		private void useUpTimeout() {
			ConnectionHolder holder = (ConnectionHolder) TransactionSynchronizationManager.getResource(this.dataSource);
			if (holder.hasTimeout()) {
				holder.setTimeoutInMillis(-1);
			}
		}

	}

	/** From the outside: {@code @Async}, fallback, retry, tenant, transaction. */
	@EnableAsync
	@EnableResilientMethods(order = 0)
	static class Advice implements AsyncConfigurer {

		volatile CompletableFuture<Void> lastTask;

		volatile boolean failed;

		@Override
		public Executor getAsyncExecutor() {
			return (task) -> this.lastTask = CompletableFuture.runAsync(task);
		}

		@Override
		public AsyncUncaughtExceptionHandler getAsyncUncaughtExceptionHandler() {
			return (failure, method, arguments) -> this.failed = true;
		}

		@Bean
		@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
		static Advisor tenantOfEvent() {
			return aroundListeners((call) -> {
				JpaFixture.TENANT.set(((Event) call.getArguments()[0]).script().tenant());
				try {
					return call.proceed();
				}
				finally {
					JpaFixture.TENANT.remove();
				}
			});
		}

		@Bean
		static Fallback fallback(ObjectProvider<Notes> notes) {
			return new Fallback(notes);
		}

		static Advisor aroundListeners(MethodInterceptor advice) {
			NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor(advice);
			advisor.setClassFilter((type) -> Before.class.isAssignableFrom(type) || After.class.isAssignableFrom(type));
			advisor.setMappedName("on");
			advisor.setOrder(0);
			return advisor;
		}

	}

	@SuppressWarnings("serial")
	static class Fallback extends AbstractAdvisingBeanPostProcessor {

		Fallback(ObjectProvider<Notes> notes) {
			setOrder(1);
			setBeforeExistingAdvisors(true);
			this.advisor = Advice.aroundListeners((call) -> {
				Script script = ((Event) call.getArguments()[0]).script();
				try {
					return call.proceed();
				}
				catch (Exception ex) {
					if (!script.fallback()) {
						throw ex;
					}
					JpaFixture.TENANT.set(script.tenant());
					notes.getObject()
						.add(((call.getThis() instanceof Before) ? "before" : "after") + script.id(), "fallback");
					JpaFixture.TENANT.remove();
					return null;
				}
			});
		}

	}

}
