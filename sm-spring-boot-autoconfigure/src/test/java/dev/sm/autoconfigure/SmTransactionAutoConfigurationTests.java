package dev.sm.autoconfigure;

import java.util.List;
import java.util.Set;

import javax.sql.DataSource;

import dev.sm.transaction.FencedTransactions;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.sql.init.dependency.AbstractBeansOfTypeDatabaseInitializerDetector;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;

class SmTransactionAutoConfigurationTests {

	@Test
	void waitsForTheMigrationThatCreatesItsTable() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmTransactionAutoConfiguration.class))
			.withUserConfiguration(Application.class)
			.withPropertyValues("sm.jdbc.initialize-schema=never", "sm.coordination.type=local")
			.run((context) -> assertThat(context).hasNotFailed().hasSingleBean(Orders.class));
	}

	// https://github.com/timgit/pg-boss/issues/700
	// https://github.com/hangfire-postgres/Hangfire.PostgreSql/issues/216
	@Test
	void createsAllTablesAfterTheMigrationWithThePrefix() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmTransactionAutoConfiguration.class))
			.withUserConfiguration(Application.class, OwnershipTests.Handlers.class)
			.withPropertyValues("sm.jdbc.table-prefix=\"My-locks\".APP_", "sm.shards.count=2",
					"spring.main.cloud-platform=none")
			.run((context) -> {
				assertThat(context.getBean(Migration.class).tablesBefore()).isEmpty();
				assertThat(tables(context.getBean(DataSource.class))).contains("My-locks.APP_STORE", "My-locks.APP_KEY",
						"My-locks.APP_SESSION", "My-locks.APP_SHARD_EPOCH");
			});
	}

	private static List<String> tables(DataSource dataSource) {
		return new JdbcTemplate(dataSource).queryForList("select table_schema || '.' || table_name"
				+ " from information_schema.tables where table_schema <> 'INFORMATION_SCHEMA'", String.class);
	}

	@Configuration(proxyBeanMethods = false)
	@Import(DatabaseInitializationDependencyConfigurer.class)
	static class Application {

		// declared first, so that Spring would create it before the migration
		@Bean
		Orders orders(FencedTransactions transactions) {
			return new Orders(transactions);
		}

		@Bean
		DataSource dataSource() {
			return new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2).generateUniqueName(true).build();
		}

		@Bean
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

		@Bean
		Migration migration(DataSource dataSource) {
			List<String> before = tables(dataSource);
			new JdbcTemplate(dataSource).execute("create schema \"My-locks\"");
			new ResourceDatabasePopulator(new ClassPathResource("dev/sm/jdbc/h2/V1__sm.sql")).execute(dataSource);
			return new Migration(before);
		}

	}

	record Orders(FencedTransactions transactions) {
	}

	record Migration(List<String> tablesBefore) {
	}

	/** Tells Boot about the migration, as Flyway's detector does. */
	static class MigrationDetector extends AbstractBeansOfTypeDatabaseInitializerDetector {

		@Override
		protected Set<Class<?>> getDatabaseInitializerBeanTypes() {
			return Set.of(Migration.class);
		}

	}

}
