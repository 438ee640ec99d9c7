package dev.sm.internal.fence;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.autoconfigure.SmTransactionAutoConfiguration;
import dev.sm.call.ShardKey;
import dev.sm.internal.call.Instances;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

@Tag("full")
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
		await().atMost(Duration.ofSeconds(20)).until(() -> database.begun.get() >= 2);
		assertThat(accounts.book("cold").join()).isEqualTo("cold");
		assertThat(database.begun).hasValue(2 + 1);
		database.unlocked.complete("hot");
		assertThat(hot).allSatisfy((call) -> assertThat(call.join()).isEqualTo("hot"));
	}

	@ImportAutoConfiguration(SmTransactionAutoConfiguration.class)
	@EnableTransactionManagement
	static class Database {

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

		Accounts(Database database) {
			this.database = database;
		}

		@Transactional
		CompletableFuture<String> book(@ShardKey String account) {
			this.database.begun.incrementAndGet();
			return CompletableFuture.completedFuture(account.equals("hot") ? this.database.unlocked.join() : account);
		}

	}

}
