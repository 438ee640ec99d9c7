package dev.sm.internal.message;

import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

import javax.sql.DataSource;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.SmTransactionAutoConfiguration;
import dev.sm.fixture.DatabaseBeans;
import dev.sm.message.InboxListener;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How {@link InboxListener} methods work with the beans and proxies of an application.
 */
@Tag("full")
class InboxListenerFactoryTests {

	@Test
	void eventIsStoredByItsPublisherAndReachesALazyBeanThroughItsAdvice() {
		SimpleApplicationEventMulticaster multicaster = new SimpleApplicationEventMulticaster();
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmTransactionAutoConfiguration.class))
			.withPropertyValues("spring.application.name=shop", "sm.coordination.type=local", "sm.shards.count=2")
			.withUserConfiguration(SimulatedInboxTests.Database.class, Audit.class)
			.withBean("applicationEventMulticaster", SimpleApplicationEventMulticaster.class, () -> multicaster)
			.run((context) -> {
				// drops the event for each listener that may run on another thread
				multicaster.setTaskExecutor(new ArrayList<Runnable>()::add);
				context.publishEvent(new Sale(7, LocalDate.EPOCH, List.of()));
				assertThat(Audit.transaction).succeedsWithin(Duration.ofSeconds(30)).asString().endsWith("Audit.on");
			});
	}

	@Test
	void unreadableEventFailsTheStart() {
		application(Unreadable.class)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("Unreadable.on cannot store"));
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void namedManagerMustBeOfThePrimaryDatabase(boolean primary) {
		application(Archive.class)
			.withInitializer((context) -> ((GenericApplicationContext) context).registerBean("archives",
					JdbcTransactionManager.class, () -> new JdbcTransactionManager(primary
							? context.getBean(DataSource.class) : new DriverManagerDataSource("jdbc:h2:mem:archive"))))
			.run((context) -> {
				if (primary) {
					assertThat(context).hasNotFailed();
				}
				else {
					assertThat(context).getFailure().hasStackTraceContaining("transaction manager 'archives'");
				}
			});
	}

	@Test
	void scopedBeanFailsTheStart() {
		application(Scoped.class)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("to a singleton bean"));
	}

	@Test
	void eventIsDeletedInTheTransactionOfAnInterfaceProxy() {
		application(Behind.class).run((context) -> {
			assertThat(AopUtils.isJdkDynamicProxy(context.getBean(Sales.class))).isTrue();
			context.publishEvent(new Sale(7, LocalDate.EPOCH, List.of()));
			assertThat(Behind.eventsAtCommit).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(0);
		});
	}

	private static ApplicationContextRunner application(Class<?> listener) {
		return new ApplicationContextRunner().withUserConfiguration(DatabaseBeans.class, listener)
			.withPropertyValues("spring.application.name=shop", "sm.coordination.type=local", "sm.shards.count=2",
					"database=jdbc:h2:mem:" + UUID.randomUUID());
	}

	record Sale(int id, LocalDate date, List<Object> items) {
	}

	@Lazy
	@EnableTransactionManagement
	static class Audit {

		static final CompletableFuture<String> transaction = new CompletableFuture<>();

		@Transactional
		@InboxListener(name = "audit", transactional = false)
		void on(Sale sale) {
			transaction.complete(TransactionSynchronizationManager.getCurrentTransactionName());
		}

	}

	static class Unreadable {

		@InboxListener(name = "a", transactional = false)
		void on(Runnable event) {
		}

	}

	static class Archive {

		@InboxListener(name = "a")
		@Transactional("archives")
		void on(Sale sale) {
		}

	}

	@Scope(value = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
	static class Scoped {

		@InboxListener(name = "a")
		@Transactional
		void on(Sale sale) {
		}

	}

	interface Sales {

		void on(Sale sale);

	}

	@Transactional
	static class Behind implements Sales, TransactionSynchronization {

		static final CompletableFuture<Integer> eventsAtCommit = new CompletableFuture<>();

		@Autowired
		JdbcClient jdbc;

		@Override
		@InboxListener(name = "a")
		public void on(Sale sale) {
			TransactionSynchronizationManager.registerSynchronization(this);
		}

		@Override
		public void beforeCommit(boolean readOnly) {
			eventsAtCommit.complete(this.jdbc.sql("select count(*) from sm_message").query(Integer.class).single());
		}

	}

}
