package dev.sm.autoconfigure;

import java.util.Map;
import java.util.UUID;

import javax.sql.DataSource;

import dev.sm.cache.ShardedRedisConnectionFactory;
import dev.sm.cache.ShardedTemplate;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.start.StartFailureException;
import dev.sm.job.ShardScheduled;
import dev.sm.message.Delivery;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedStates;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import org.hibernate.annotations.TenantId;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/** A setup that would go wrong does not start, and a similar one that is safe does. */
class UnsafeSetupTests {

	private static final String LOCAL = "sm.coordination.type=local";

	/** No driver knows this URL, so nothing connects to it. */
	private static final String SERVER = "jdbc:server://127.0.0.1/orders";

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmTransactionAutoConfiguration.class))
		.withPropertyValues("sm.service=" + UUID.randomUUID(), "sm.shards.count=1");

	private static void starts(ApplicationContextRunner runner) {
		runner.run((context) -> assertThat(context).hasNotFailed());
	}

	private static void fails(ApplicationContextRunner runner, String description, String action) {
		runner.run((context) -> assertThat(context).getFailure()
			.extracting(NestedExceptionUtils::getMostSpecificCause)
			.isInstanceOfSatisfying(StartFailureException.class, (failure) -> {
				assertThat(failure).hasMessageContaining(description);
				assertThat(failure.getAction()).contains(action);
			}));
	}

	private static DataSource inMemory() {
		return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
	}

	@Nested
	class WithoutAStore {

		private final ApplicationContextRunner idle = UnsafeSetupTests.this.runner;

		private final ApplicationContextRunner working = this.idle.withBean(Handler.class);

		@ParameterizedTest
		@ValueSource(classes = { Handler.class, Job.class })
		void workBesideADatabaseServerNeedsLocalByName(Class<?> work) {
			ApplicationContextRunner server = this.idle.withBean(work)
				.withBean(DataSource.class, () -> new DriverManagerDataSource(SERVER));
			fails(server, "work to own and a database server", LOCAL);
			starts(server.withPropertyValues(LOCAL));
		}

		@Test
		void aServerThatCannotBeReachedThroughAWrapperCounts() {
			fails(this.working.withBean(DataSource.class,
					() -> new DelegatingDataSource(new DriverManagerDataSource(SERVER))), "a database server", LOCAL);
		}

		@ParameterizedTest
		@CsvSource({ "spring.r2dbc.url=r2dbc:postgresql://127.0.0.1/orders, a database server",
				"spring.r2dbc.url=r2dbc:h2:tcp://127.0.0.1/orders, a database server",
				"spring.data.redis.host=127.0.0.1, a Redis" })
		void aServerInThePropertiesCounts(String property, String server) {
			fails(this.working.withPropertyValues(property), "work to own and " + server, LOCAL);
		}

		@Test
		void aRedisInTheCodeCountsUnlessItIsAPool() {
			fails(this.working.withBean(LettuceConnectionFactory.class), "a Redis", LOCAL);
			starts(this.working.withUserConfiguration(RedisOnAPool.class)
				.withPropertyValues("sm.cache.pools.default.nodes.n1.url=redis://127.0.0.1:1"));
		}

		@Test
		void anEmbeddedDatabaseDoesNotCount() {
			starts(this.working.withBean(DataSource.class, () -> new DelegatingDataSource(inMemory())));
			starts(this.working.withBean(DataSource.class, () -> new DriverManagerDataSource("jdbc:sqlite:orders.db")));
		}

		@Test
		void anInstanceThatOwnsNothingStarts() {
			ApplicationContextRunner servers = this.idle.withPropertyValues("spring.data.redis.host=127.0.0.1")
				.withBean(DataSource.class, () -> new DriverManagerDataSource(SERVER));
			starts(servers);
			starts(servers.withBean(Handler.class).withPropertyValues("sm.participant.enabled=false"));
		}

	}

	@Nested
	class WithoutADatabase {

		@ParameterizedTest
		@ValueSource(classes = { Durable.class, WriteBehind.class })
		void aStateNeedsLocalByName(Class<?> state) {
			ApplicationContextRunner application = UnsafeSetupTests.this.runner.withBean(state);
			fails(application, "would lose all values at shutdown", LOCAL);
			starts(application.withPropertyValues(LOCAL));
		}

	}

	@Nested
	class PropertyNames {

		@ParameterizedTest
		@CsvSource(textBlock = """
				sm.backplane.caches.name, sm.backplane.caches.names
				sm.backplane.cache.name[0], sm.backplane.caches.names
				sm.coordination.session.ttl, sm.coordination.session-ttl
				sm.shadrs.count, sm.shards.count
				sm.shards.services.my-jobs.cuont, sm.shards.services.my-jobs.count
				sm.cache.pool.main.keyPrefix, sm.cache.pools.main.key-prefix
				""")
		void aMisspeltNameFailsAndTheRealOneIsNamed(String misspelt, String real) {
			fails(UnsafeSetupTests.this.runner.withPropertyValues(misspelt + "=1"), "Unknown property",
					"'" + real + "'");
		}

		@Test
		void aMisspeltSystemPropertyFails() {
			fails(UnsafeSetupTests.this.runner.withSystemProperties("sm.job.enabled=false"), "'sm.job.enabled'",
					"'sm.jobs.enabled'");
		}

		@Test
		@ExtendWith(OutputCaptureExtension.class)
		void theApplicationsOwnNamesAreOnlyWarnedOf(CapturedOutput output) {
			starts(UnsafeSetupTests.this.runner.withPropertyValues("sm.server=a", "sm.job.name=a", "sm.stats.url=a",
					"sm.shards.services.cuont.count=1"));
			assertThat(output.getAll().lines().filter((line) -> line.contains("Unknown property"))).hasSize(3);
		}

		@Test
		void theVariablesOfAPlatformAreIgnored() {
			Map<String, Object> variables = Map.of("SM_SERVICE_HOST", "127.0.0.1", "SM_PORT", "tcp://127.0.0.1:80",
					"SM_PEER_PORT", "tcp://127.0.0.1:80");
			starts(UnsafeSetupTests.this.runner.withInitializer((context) -> context.getEnvironment()
				.getPropertySources()
				.replace("systemEnvironment", new SystemEnvironmentPropertySource("systemEnvironment", variables))));
		}

	}

	@Nested
	class WithHibernate {

		private static final String DECLARED = "sm.keys-include-tenant=true";

		private final DataSource database = inMemory();

		private final Map<String, Object> resolver = Map.of("hibernate.tenant_identifier_resolver", new Tenants());

		@ParameterizedTest
		@ValueSource(classes = { Durable.class, Mail.class })
		void keysBesideTenantsNeedTheProperty(Class<?> keys) {
			ApplicationContextRunner application = with(this.resolver).withBean(keys);
			fails(application, "multi-tenancy", DECLARED);
			starts(application.withPropertyValues(DECLARED));
		}

		@Test
		void aConnectionProviderCounts() {
			fails(with(Map.of("hibernate.multi_tenant_connection_provider", new Connections(this.database)))
				.withBean(Durable.class), "multi-tenancy", DECLARED);
		}

		@Test
		void aTenantColumnCounts() {
			fails(with(Map.of(), Invoice.class.getName()).withBean(Durable.class), "multi-tenancy", DECLARED);
		}

		@Test
		void tenantsWithoutKeysStartAndALaterStateIsRejected() {
			with(this.resolver).withBean(Handler.class)
				.run((context) -> assertThatException()
					.isThrownBy(() -> new Durable(context.getBean(KeyedStates.class)))
					.withMessageContaining("multi-tenancy"));
		}

		@Test
		void keysWithoutTenantsStart() {
			starts(with(Map.of()).withBean(Durable.class));
		}

		private ApplicationContextRunner with(Map<String, Object> settings, String... entities) {
			return UnsafeSetupTests.this.runner.withBean(DataSource.class, () -> this.database)
				.withBean(JdbcTransactionManager.class, this.database)
				.withBean(LocalContainerEntityManagerFactoryBean.class, () -> {
					LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
					factory.setDataSource(this.database);
					factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
					factory.setManagedTypes(PersistenceManagedTypes.of(entities));
					factory.setJpaPropertyMap(settings);
					return factory;
				});
		}

	}

	@ShardHandler
	static class Handler {

		@OnShardAdd
		void add() {
		}

	}

	static class Job {

		@ShardScheduled(cron = "@daily")
		void run() {
		}

	}

	static class Durable {

		Durable(KeyedStates states) {
			states.durable("likes", Integer.class);
		}

	}

	static class WriteBehind {

		WriteBehind(KeyedStates states) {
			states.writeBehind("likes", Integer.class);
		}

	}

	static class Mail {

		Mail(Inboxes inboxes) {
			inboxes.atLeastOnce("mail", String.class, Delivery::key);
		}

	}

	static class RedisOnAPool {

		@Bean
		RedisConnectionFactory redis(ShardedTemplate cache) {
			return new ShardedRedisConnectionFactory(cache);
		}

	}

	static class Tenants implements CurrentTenantIdentifierResolver<String> {

		@Override
		public String resolveCurrentTenantIdentifier() {
			return "acme";
		}

		@Override
		public boolean validateExistingCurrentSessions() {
			return false;
		}

	}

	@SuppressWarnings("serial")
	static class Connections extends AbstractDataSourceBasedMultiTenantConnectionProviderImpl<String> {

		private final DataSource database;

		Connections(DataSource database) {
			this.database = database;
		}

		@Override
		protected DataSource selectAnyDataSource() {
			return this.database;
		}

		@Override
		protected DataSource selectDataSource(String tenant) {
			return this.database;
		}

	}

	@Entity(name = "invoice")
	static class Invoice {

		@Id
		String id = "1";

		@TenantId
		String tenant = "acme";

	}

}
