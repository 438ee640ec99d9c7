package dev.sm.internal.state;

import java.time.DayOfWeek;
import java.time.LocalDateTime;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

import javax.sql.DataSource;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.SmTransactionAutoConfiguration;
import dev.sm.autoconfigure.operations.SmMetricsAutoConfiguration;
import dev.sm.autoconfigure.routing.SmCallsAutoConfiguration;
import dev.sm.call.ShardKey;
import dev.sm.state.KeyedRows;
import dev.sm.state.KeyedStates;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import jakarta.persistence.Column;
import jakarta.persistence.Convert;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.EnumeratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.OptimisticLockException;
import jakarta.persistence.Table;
import jakarta.persistence.Version;
import org.hibernate.annotations.SQLRestriction;
import org.hibernate.type.YesNoConverter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Rows in an application whose table belongs to a JPA entity with a version. */
class RowsApplicationTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmTransactionAutoConfiguration.class,
				SmCallsAutoConfiguration.class, AopAutoConfiguration.class, SmMetricsAutoConfiguration.class))
		.withPropertyValues("spring.application.name=bank", "sm.coordination.type=local", "sm.shards.count=1")
		.withUserConfiguration(Database.class);

	@Test
	void recordWithoutTheVersionOfItsEntityFailsTheStartup() {
		this.runner.withBean(Unversioned.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContaining("lacks the version of the entity " + Account.class.getName()));
	}

	@Test
	void componentThatItsEntityConvertsFailsTheStartup() {
		this.runner.run((context) -> {
			KeyedStates states = context.getBean(KeyedStates.class);
			assertThatException().isThrownBy(() -> states.rows("card", "id", WithStatus.class))
				.withMessageContaining("column 'status' with a converter or @EnumeratedValue");
			assertThatException().isThrownBy(() -> states.rows("card", "number", WithActive.class))
				.withMessageContaining("column 'active' with a converter");
			assertThatException().isThrownBy(() -> states.rows("card", "barcode", WithTime.class))
				.withMessageContaining("column 'used' with 'hibernate.jdbc.time_zone'");
			assertThat(states.rows("public.card", "id", AsStored.class)).isNotNull();
		});
	}

	@Test
	void entityThatHidesRowsFailsTheStartup() {
		this.runner.withBean(Restricted.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContaining(Voucher.class.getName() + " hides rows with @SQLRestriction"));
	}

	@Test
	@Tag("full")
	void missingTableFailsTheStartup() {
		this.runner.withBean(Mistyped.class)
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("'acount'"));
	}

	@Test
	@Tag("full")
	void staleEntityCannotOverwriteAnUpdate() {
		withAccount((context) -> {
			Account stale = entities(context).find(Account.class, 1L);
			context.getBean(Bank.class).add("1", 5);
			stale.name = "renamed";
			assertThatExceptionOfType(OptimisticLockException.class)
				.isThrownBy(() -> transactions(context).execute((status) -> entities(context).merge(stale)));
			assertThat(entities(context).find(Account.class, 1L).credits).isEqualTo(5);
		});
	}

	@Test
	@Tag("full")
	void updateInATransactionSeesThePendingChangeOfAnEntity() {
		withAccount((context) -> {
			context.getBean(Bank.class).resetAndAdd("1", 100, 5);
			assertThat(entities(context).find(Account.class, 1L).credits).isEqualTo(105);
		});
	}

	@Test
	@Tag("full")
	void sizesOfGroupsAreMeasured() {
		withAccount((context) -> {
			MeterRegistry meters = new SimpleMeterRegistry();
			context.getBean("smStateMetrics", MeterBinder.class).bindTo(meters);
			context.getBean(Bank.class).add("1", 5);
			assertThat(meters.get("sm.state.rows.group.size").tag("table", "account").summary().totalAmount()).isOne();
		});
	}

	private void withAccount(Consumer<ApplicationContext> test) {
		this.runner.withBean(SimpleMeterRegistry.class).withBean(Bank.class).run((context) -> {
			new JdbcTemplate(context.getBean(DataSource.class))
				.update("insert into account (id, credits, revision) values (1, 0, 0)");
			test.accept(context);
		});
	}

	private static EntityManager entities(ApplicationContext context) {
		return SharedEntityManagerCreator.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
	}

	private static TransactionTemplate transactions(ApplicationContext context) {
		return new TransactionTemplate(context.getBean(JpaTransactionManager.class));
	}

	static class Database {

		@Bean
		DataSource dataSource() {
			return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
		}

		@Bean
		LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
			LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
			factory.setDataSource(dataSource);
			factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
			factory.setManagedTypes(
					PersistenceManagedTypes.of(Account.class.getName(), Card.class.getName(), Voucher.class.getName()));
			// No machine has this time zone.
			factory
				.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create", "hibernate.jdbc.time_zone", "GMT+01:23"));
			return factory;
		}

		@Bean
		JpaTransactionManager transactionManager(EntityManagerFactory factory) {
			return new JpaTransactionManager(factory);
		}

	}

	@Entity
	@Table(name = "Account")
	static class Account {

		@Id
		long id;

		String name;

		long credits;

		@Version
		long revision;

	}

	@Entity
	@Table(name = "card")
	static class Card {

		@Id
		long id;

		@Column(unique = true)
		long number;

		@Column(unique = true)
		long barcode;

		Status status;

		@Convert(converter = YesNoConverter.class)
		boolean active;

		LocalDateTime used;

		DayOfWeek payday;

	}

	@Entity
	@Table(name = "voucher")
	@SQLRestriction("deleted = false")
	static class Voucher {

		@Id
		long id;

		long credits;

		long revision;

		boolean deleted;

	}

	enum Status {

		ACTIVE(1), BLOCKED(2);

		@EnumeratedValue
		final int code;

		Status(int code) {
			this.code = code;
		}

	}

	record WithStatus(Status status) {
	}

	record WithActive(boolean active) {
	}

	record WithTime(LocalDateTime used) {
	}

	record AsStored(int status, String active, DayOfWeek payday) {
	}

	record Balance(long credits, @org.springframework.data.annotation.Version long revision) {
	}

	record Credits(long credits, long revision) {
	}

	static class Bank {

		private final KeyedRows<Balance> balances;

		private final ApplicationContext context;

		Bank(KeyedStates states, ApplicationContext context) {
			this.context = context;
			this.balances = states.rows("account", "id", Balance.class);
		}

		void add(@ShardKey String account, long credits) {
			this.balances.update(account, (old) -> new Balance(old.credits() + credits, old.revision()));
		}

		void resetAndAdd(@ShardKey String account, long reset, long credits) {
			transactions(this.context).executeWithoutResult((status) -> {
				entities(this.context).find(Account.class, Long.valueOf(account)).credits = reset;
				add(account, credits);
			});
		}

	}

	static class Unversioned {

		Unversioned(KeyedStates states) {
			states.rows("public.account", "id", Credits.class);
		}

	}

	static class Restricted {

		Restricted(KeyedStates states) {
			states.rows("voucher", "id", Credits.class);
		}

	}

	static class Mistyped {

		Mistyped(KeyedStates states) {
			states.rows("acount", "id", Credits.class);
		}

	}

}
