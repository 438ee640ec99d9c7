package dev.sm.internal.message;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.autoconfigure.SmTransactionAutoConfiguration;
import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.call.Instances;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import org.awaitility.core.ConditionFactory;
import org.hibernate.Session;
import org.hibernate.annotations.TenantId;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

import static org.awaitility.Awaitility.await;

/**
 * One instance of an application with JPA. Hibernate refuses to work without a tenant,
 * and the pool has auto-commit off.
 */
final class JpaFixture implements AutoCloseable {

	static final ThreadLocal<String> TENANT = InboxListenerTests.Tenants.CURRENT;

	private final Instances instances = new Instances();

	final ConfigurableApplicationContext context;

	final JdbcTemplate jdbc;

	JpaFixture(DatabaseServerFixture server, Class<?>... beans) {
		this.context = this.instances.start("only",
				Stream.concat(Stream.of(Beans.class, Notes.class), Stream.of(beans)).toList(), "url=" + server.url(),
				"user=" + server.username(), "password=" + server.password(), "sm.jdbc.initialize-schema=always",
				"sm.jdbc.table-prefix=JPA_", "sm.coordination.type=local", "sm.keys-include-tenant=true");
		this.jdbc = new JdbcTemplate(this.context.getBean(DataSource.class));
		Instances.awaitEven(this.context);
	}

	static ConditionFactory eventually() {
		return await().pollInterval(Duration.ofMillis(5)).atMost(Duration.ofSeconds(30));
	}

	void inTransaction(Runnable work) {
		inTransaction(false, work);
	}

	void inTransaction(boolean readOnly, Runnable work) {
		TransactionTemplate template = new TransactionTemplate(this.context.getBean(JpaTransactionManager.class));
		template.setReadOnly(readOnly);
		String former = TENANT.get();
		TENANT.set("publisher");
		try {
			template.executeWithoutResult((status) -> work.run());
		}
		finally {
			TENANT.set(former);
		}
	}

	/** Returns the committed notes on a subject, each with its tenant. */
	List<String> notes(String subject) {
		return this.jdbc.queryForList("select concat(tenant, ': ', line) from jpa_note where subject = ? order by 1",
				String.class, subject);
	}

	int messages(String condition) {
		return this.jdbc.queryForObject("select count(*) from jpa_message where " + condition, Integer.class);
	}

	void deleteMessages() {
		inTransaction(() -> this.jdbc.update("delete from jpa_message"));
	}

	@Override
	public void close() {
		this.instances.close();
	}

	@Entity(name = "jpa_note")
	static class Note {

		@Id
		String id = UUID.randomUUID().toString();

		@TenantId
		String tenant;

		String subject;

		String line;

	}

	static class Notes {

		@PersistenceContext
		EntityManager entities;

		@Transactional
		Note add(String subject, String line) {
			Note note = new Note();
			note.subject = subject;
			note.line = line;
			this.entities.persist(note);
			return note;
		}

		@Transactional(isolation = Isolation.SERIALIZABLE)
		void addIsolation(String subject) {
			add(subject, "isolation "
					+ this.entities.unwrap(Session.class).doReturningWork(Connection::getTransactionIsolation));
		}

		@Transactional
		void fail() {
			throw new IllegalStateException("refused");
		}

	}

	static class Tenants implements CurrentTenantIdentifierResolver<String> {

		@Override
		public String resolveCurrentTenantIdentifier() {
			return Objects.requireNonNull(TENANT.get(), "no tenant");
		}

		@Override
		public boolean validateExistingCurrentSessions() {
			return true;
		}

	}

	@EnableTransactionManagement
	@ImportAutoConfiguration(SmTransactionAutoConfiguration.class)
	static class Beans {

		@Bean
		HikariDataSource dataSource(Environment environment) {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl(environment.getProperty("url"));
			pool.setUsername(environment.getProperty("user"));
			pool.setPassword(environment.getProperty("password"));
			pool.setAutoCommit(false);
			return pool;
		}

		@Bean
		LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
			LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
			factory.setDataSource(dataSource);
			factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
			factory.setManagedTypes(PersistenceManagedTypes.of(Note.class.getName()));
			factory.setJpaPropertyMap(
					Map.of("hibernate.hbm2ddl.auto", "create", "hibernate.tenant_identifier_resolver", new Tenants()));
			return factory;
		}

		@Bean
		JpaTransactionManager transactionManager(EntityManagerFactory factory) {
			return new JpaTransactionManager(factory);
		}

	}

}
