package dev.sm.internal.fence;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.autoconfigure.SmTransactionAutoConfiguration;
import dev.sm.call.ShardKey;
import dev.sm.internal.call.Instances;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionTimedOutException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

class HotKeyTests {

	private final Instances instances = new Instances();

	@AfterEach
	void close() {
		this.instances.close();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void aKeyThatWaitsLeavesConnectionsAndPlacesToOthers(boolean jpa) {
		ConfigurableApplicationContext context = this.instances.start("a", List.of(Database.class, Accounts.class),
				"jpa=" + jpa, "sm.calls.concurrency=16");
		Accounts accounts = context.getBean(Accounts.class);
		Database database = context.getBean(Database.class);
		List<CompletableFuture<String>> hot = IntStream.range(0, 16).mapToObj((i) -> accounts.book("hot")).toList();
		await().atMost(Duration.ofSeconds(20)).until(() -> database.called.get() >= 4 && database.begun.get() >= 2);
		assertThat(accounts.book("cold").join()).isEqualTo("cold");
		assertThat(database.called).hasValue(4 + 1);
		assertThat(database.begun).hasValue(2 + 1);
		database.unlocked.complete("hot");
		assertThat(hot).allSatisfy((call) -> assertThat(call.join()).isEqualTo("hot"));
	}

	@Test
	void onlyOutermostWritersWaitAndNotForEver() {
		JdbcTransactionManager manager = new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
		new TransactionListeners("shop", Duration.ofMillis(1)).listenTo(manager);
		TransactionTemplate writes = new TransactionTemplate(manager);
		writes.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		TransactionTemplate reads = new TransactionTemplate(manager);
		reads.setReadOnly(true);
		Runnable nothing = () -> {
		};
		inCall(writes, () -> inCall(writes, () -> {
			assertThatException().isThrownBy(() -> inCall(writes, nothing))
				.withCauseInstanceOf(CannotCreateTransactionException.class)
				.withMessageContaining("did not get its turn");
			inCall(reads, nothing);
			writes.executeWithoutResult((inner) -> inner.setRollbackOnly());
		}));
		inCall(writes, () -> {
			assertThatException().isThrownBy(() -> inCall(writes, () -> {
				throw new IllegalStateException("rolls back");
			})).withMessageContaining("rolls back");
			// Spring tells no listener of this end
			assertThatException().isThrownBy(() -> inCall(writes,
					() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

						@Override
						public void beforeCommit(boolean readOnly) {
							throw new TransactionTimedOutException("too late");
						}

					})))
				.withMessageContaining("too late");
			inCall(writes, nothing);
		});
	}

	@Test
	void tenantsOfARoutingDataSourceDoNotShareTheLimitOfOnePool() {
		ThreadLocal<String> tenant = new ThreadLocal<>();
		AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {

			@Override
			protected Object determineCurrentLookupKey() {
				return tenant.get();
			}

		};
		try (HikariDataSource small = new HikariDataSource()) {
			small.setJdbcUrl("jdbc:h2:mem:");
			small.setMaximumPoolSize(2);
			routing.setDefaultTargetDataSource(small);
			routing.setTargetDataSources(Map.of("other", new DriverManagerDataSource("jdbc:h2:mem:")));
			routing.afterPropertiesSet();
			JdbcTransactionManager manager = new JdbcTransactionManager(routing);
			new TransactionListeners("shop", Duration.ofMillis(1)).listenTo(manager);
			TransactionTemplate transactions = new TransactionTemplate(manager);
			inCall(transactions, () -> assertThat(CompletableFuture.supplyAsync(() -> {
				tenant.set("other");
				return CurrentShard.runFor(new HeldShard("1"), () -> transactions.execute((status) -> "begun"));
			}, (task) -> new Thread(task).start()).join()).isEqualTo("begun"));
		}
	}

	@Test
	void listenerThatLosesItsShardWhileItWaitsFailsEvenIfItSwallowsThat() {
		try (HikariDataSource pool = new HikariDataSource()) {
			pool.setJdbcUrl("jdbc:h2:mem:");
			pool.setMaximumPoolSize(2);
			JdbcTransactionManager manager = new JdbcTransactionManager(pool);
			new TransactionListeners("shop", Duration.ofMillis(1)).listenTo(manager);
			TransactionTemplate transactions = new TransactionTemplate(manager);
			OwnedShard lost = new OwnedShard("1", 1);
			lost.lose();
			Supplier<Throwable> delivery = () -> CurrentShard.runFor(lost,
					() -> catchThrowable(() -> new ListenerScope("mails", false)
						.run(() -> catchThrowable(() -> transactions.execute((status) -> "begun")))));
			inCall(transactions,
					() -> assertThat(CompletableFuture.supplyAsync(delivery, (task) -> new Thread(task).start()).join())
						.hasMessageContaining("lost its shard"));
			assertThat(delivery.get()).as("the failure without a wait").isNull();
		}
	}

	/** Runs a transaction for one key on another thread, and waits for it. */
	private static void inCall(TransactionTemplate transactions, Runnable work) {
		Shard shard = new HeldShard("0");
		CompletableFuture.runAsync(() -> CurrentShard.runCall(shard, "key", () -> transactions.execute((status) -> {
			work.run();
			return null;
		})), (task) -> new Thread(task).start()).join();
	}

	@ImportAutoConfiguration(SmTransactionAutoConfiguration.class)
	static class Database {

		private final AtomicInteger called = new AtomicInteger();

		private final AtomicInteger begun = new AtomicInteger();

		private final CompletableFuture<String> unlocked = new CompletableFuture<>();

		@Bean
		HikariDataSource dataSource() {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl("jdbc:h2:mem:");
			pool.setMaximumPoolSize(4);
			return pool;
		}

		@Bean
		PlatformTransactionManager transactionManager(DataSource dataSource, Environment environment) {
			if (!environment.getRequiredProperty("jpa", Boolean.class)) {
				return new JdbcTransactionManager(dataSource);
			}
			LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
			factory.setDataSource(dataSource);
			factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
			factory.setPackagesToScan("none");
			factory.afterPropertiesSet();
			return new JpaTransactionManager(factory.getObject());
		}

	}

	static class Accounts {

		private final Database database;

		private final TransactionTemplate transactions;

		Accounts(Database database, PlatformTransactionManager manager) {
			this.database = database;
			this.transactions = new TransactionTemplate(manager);
		}

		CompletableFuture<String> book(@ShardKey String account) {
			this.database.called.incrementAndGet();
			return CompletableFuture.completedFuture(this.transactions.execute((status) -> {
				this.database.begun.incrementAndGet();
				return account.equals("hot") ? this.database.unlocked.join() : account;
			}));
		}

	}

}
