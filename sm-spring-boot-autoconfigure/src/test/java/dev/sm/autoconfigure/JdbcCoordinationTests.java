package dev.sm.autoconfigure;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.cache.ShardedTemplate;
import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.coordination.jdbc.JdbcCoordinationStore;
import dev.sm.internal.start.StartFailureException;
import dev.sm.manager.ShardManager;
import dev.sm.transaction.FencedTransactions;
import org.awaitility.Awaitility;
import org.h2.api.Trigger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;

/**
 * Applications that coordinate through their database.
 */
@ExtendWith(OutputCaptureExtension.class)
class JdbcCoordinationTests {

	private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";

	private final ApplicationContextRunner plain = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withPropertyValues("sm.shards.count=4", "spring.main.cloud-platform=none");

	private final ApplicationContextRunner runner = this.plain.withPropertyValues("sm.coordination.type=jdbc")
		.withBean("orders", DataSource.class, this::dataSource);

	private DataSource dataSource() {
		return dataSource(this.url);
	}

	private static DataSource dataSource(String url) {
		HikariDataSource dataSource = new HikariDataSource();
		dataSource.setJdbcUrl(url);
		return dataSource;
	}

	@Test
	void instancesShareShardsThroughTheirDatabase() {
		ApplicationContextRunner instance = this.runner.withUserConfiguration(OwnershipTests.Handlers.class);
		instance.withPropertyValues("sm.participant.id=p1").run((first) -> {
			assertThat(first).hasSingleBean(JdbcCoordinationStore.class);
			instance.withPropertyValues("sm.participant.id=p2")
				.run((second) -> Awaitility.await()
					.untilAsserted(() -> assertThat(List.of(first.getBean(ShardManager.class).held().size(),
							second.getBean(ShardManager.class).held().size()))
						.containsExactly(2, 2)));
		});
	}

	@Test
	void databaseInMemoryIsReportedAsNotShared(CapturedOutput output) {
		this.runner.run((context) -> assertThat(output).contains("is in the memory of this JVM"));
		this.runner.withPropertyValues("spring.main.cloud-platform=kubernetes")
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("is in the memory of this JVM"));
	}

	// https://github.com/lukas-krecan/ShedLock/issues/1642
	@Test
	@Tag("full")
	void fenceWithoutItsTableOrOnAReadOnlyPoolIsRefused() throws Exception {
		ApplicationContextRunner fenced = this.plain
			.withConfiguration(AutoConfigurations.of(SmTransactionAutoConfiguration.class))
			.withUserConfiguration(Transactions.class)
			.withPropertyValues("sm.coordination.type=local", "sm.jdbc.initialize-schema=never");
		fenced.withBean(DataSource.class, this::dataSource)
			.run((context) -> assertThatThrownBy(() -> context.getBean(FencedTransactions.class))
				.hasStackTraceContaining("StartFailureException: Fenced transactions"));
		DataSource readOnly = mock(DataSource.class, RETURNS_DEEP_STUBS);
		given(readOnly.getConnection().isReadOnly()).willReturn(true);
		fenced.withBean(DataSource.class, () -> readOnly)
			.run((context) -> assertThatThrownBy(() -> context.getBean(FencedTransactions.class))
				.hasStackTraceContaining("is read-only"));
	}

	@Test
	void missingClientIsNamed() {
		this.runner.withClassLoader(new FilteredClassLoader("org.springframework.jdbc"))
			.run((context) -> assertThat(context).getFailure()
				.rootCause()
				.isInstanceOf(StartFailureException.class)
				.hasMessageContaining("'sm.coordination.type'"));
	}

	@Test
	void missingDataSourceIsNamed() {
		this.plain.withPropertyValues("sm.coordination.type=jdbc").run((context) -> fails(context, "no DataSource"));
		this.runner.withPropertyValues("sm.coordination.jdbc.data-source=other")
			.run((context) -> fails(context, "'other'", "[orders]"));
	}

	@Test
	void oneOfSeveralDataSourcesIsChosenByName() {
		ApplicationContextRunner two = this.runner.withBean("users", DataSource.class, this::dataSource);
		two.run((context) -> fails(context, "[orders, users]"));
		two.withInitializer((context) -> context.getBeanFactory().registerAlias("users", "people"))
			.withPropertyValues("sm.coordination.jdbc.data-source=people")
			.run((context) -> assertThat(context).hasNotFailed());
		two.withPropertyValues("sm.coordination.jdbc.data-source=users")
			.run((context) -> assertThat(context).hasNotFailed());
	}

	// https://github.com/camunda/camunda-bpm-platform/issues/2890
	@Test
	@Timeout(60)
	void startThatIsRefusedAfterTheSessionHasOpenedWaitsForNoHandoff() {
		JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(this.url));
		jdbc.execute("runscript from 'classpath:/dev/sm/jdbc/h2/V1__sm.sql'");
		jdbc.execute("runscript from 'classpath:/dev/sm/jdbc/h2/V2__sm.sql'");
		jdbc.execute(
				"create trigger refuse before insert on sm_key for each row call '" + Refusal.class.getName() + "'");
		this.runner.withUserConfiguration(OwnershipTests.Handlers.class)
			.withPropertyValues("spring.lifecycle.timeout-per-shutdown-phase=10m")
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("rejected this application"));
	}

	@Test
	@Tag("full")
	void startupRequiresACoordinationTypeIfMigrationScriptsCreatedTheTables() {
		DatabaseServerFixture server = DatabaseServerFixture.postgreSql();
		server.execute("create database migrated");
		DataSource database = new DriverManagerDataSource("jdbc:postgresql://127.0.0.1:" + server.port() + "/migrated",
				server.username(), server.password());
		ApplicationContextRunner unused = this.plain.withBean(DataSource.class,
				() -> new LazyConnectionDataSourceProxy(database));
		ApplicationContextRunner handler = unused.withUserConfiguration(OwnershipTests.Handlers.class);
		ApplicationContextRunner caller = handler.withPropertyValues("sm.participant.enabled=false");
		handler.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("a database server"));
		caller.run((context) -> assertThat(context).hasNotFailed());

		new ResourceDatabasePopulator(new ClassPathResource("dev/sm/jdbc/postgresql/V1__sm.sql"),
				new ClassPathResource("dev/sm/jdbc/postgresql/V2__sm.sql"))
			.execute(database);

		caller.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("has sm's tables"));
		handler.withPropertyValues("sm.coordination.type=jdbc").run((context) -> assertThat(context).hasNotFailed());
		handler.withPropertyValues("sm.coordination.type=local").run((context) -> assertThat(context).hasNotFailed());
		unused.run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	void tablePrefixThatIsNoNameIsRefused() {
		this.runner.withPropertyValues("sm.jdbc.table-prefix=a;b").run((context) -> fails(context, "the table prefix"));
	}

	@Test
	@Tag("full")
	void valuesAreInTheSameDatabaseIfNoPoolIsConfigured() {
		this.runner.run((first) -> this.runner.run((second) -> {
			first.getBean(ShardedTemplate.class).set("k", "v");
			assertThat(second.getBean(ShardedTemplate.class).get("k", String.class)).isEqualTo("v");
			this.runner.withPropertyValues("sm.service=other")
				.run((other) -> assertThat(other.getBean(ShardedTemplate.class).get("k", String.class)).isNull());
		}));
	}

	// https://github.com/flyway/flyway/issues/3028
	// https://github.com/brettwooldridge/HikariCP/issues/639
	@Test
	@Tag("full")
	void cacheUsesTheDatabaseEvenIfTheJdbcUrlIsUnrecognizedOrMissing() {
		for (String url : new String[] { "jdbc:p6spy:h2:mem:spied", null }) {
			this.plain.withBean(DataSource.class, () -> {
				HikariDataSource pool = new HikariDataSource();
				pool.setDataSource(
						new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1"));
				pool.setJdbcUrl(url);
				return pool;
			}).withPropertyValues("sm.coordination.type=jdbc").run((context) -> {
				context.getBean(ShardedTemplate.class).set("k", "v");
				assertThat(new JdbcTemplate(context.getBean(DataSource.class))
					.queryForObject("select count(*) from sm_entry", Integer.class)).isOne();
			});
		}
	}

	@Test
	void tableOfFencedTransactionsIsCreatedWhenThoseOfCoordinationAre() {
		ApplicationContextRunner fenced = this.plain
			.withConfiguration(AutoConfigurations.of(SmTransactionAutoConfiguration.class))
			.withUserConfiguration(Transactions.class)
			.withBean("orders", DataSource.class, this::dataSource)
			.withPropertyValues("sm.coordination.type=local");
		fenced.withPropertyValues("sm.jdbc.initialize-schema=never")
			.run((context) -> assertThatException().isThrownBy(() -> context.getBean(FencedTransactions.class))
				.withStackTraceContaining("sm_shard_epoch"));
		fenced.withPropertyValues("sm.jdbc.initialize-schema=always")
			.run((context) -> assertThat(context.getBean(FencedTransactions.class)).isNotNull());
	}

	@Test
	void startupFailsImmediatelyWithTheRemedyIfTablesAreMissing() {
		this.runner.withPropertyValues("sm.jdbc.initialize-schema=never", "sm.coordination.start-timeout=1h")
			.run((context) -> assertThat(context).getFailure()
				.hasRootCauseInstanceOf(SQLException.class)
				.hasStackTraceContaining("set 'sm.jdbc.initialize-schema' to 'always'"));
	}

	@Test
	void initializingTheTablesChoosesTheDatabase() {
		this.plain.withPropertyValues("sm.jdbc.initialize-schema=always")
			.withBean("orders", DataSource.class, this::dataSource)
			.run((context) -> assertThat(context).hasSingleBean(JdbcCoordinationStore.class));
	}

	private static void fails(org.springframework.boot.test.context.assertj.AssertableApplicationContext context,
			String... texts) {
		assertThat(context).getFailure()
			.rootCause()
			.isInstanceOf(StartFailureException.class)
			.message()
			.contains(texts);
	}

	@Configuration(proxyBeanMethods = false)
	static class Transactions {

		@Bean
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

	/** Fails a statement as a missing right does. */
	public static class Refusal implements Trigger {

		@Override
		public void fire(Connection connection, Object[] oldRow, Object[] newRow) throws SQLException {
			throw new SQLException("permission denied", "42501");
		}

	}

}
