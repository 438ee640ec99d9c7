package dev.sm.autoconfigure;

import java.util.UUID;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.cache.ShardedTemplate;
import dev.sm.cache.ShardedTemplates;
import dev.sm.internal.start.StartFailureException;
import dev.sm.internal.storage.jdbc.JdbcNodeFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.annotation.EnableCaching;

import static org.assertj.core.api.Assertions.assertThat;

@Timeout(120)
class JdbcNodesTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withPropertyValues("sm.cache.pools.p.timeout=20s",
				"sm.cache.pools.p.nodes.n1.url=jdbc:h2:mem:" + UUID.randomUUID());

	@Test
	void databaseIsANode() {
		this.runner.run((context) -> {
			ShardedTemplate template = context.getBean(ShardedTemplate.class);
			template.set("k", "v");
			assertThat(template.get("k", String.class)).isEqualTo("v");
		});
	}

	@Test
	@Tag("full")
	void missingTablesOfTheDefaultPoolFailTheStartOfItsUsers() {
		ApplicationContextRunner noTables = new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmSpringCacheAutoConfiguration.class))
			.withBean(HikariDataSource.class, () -> {
				HikariDataSource database = new HikariDataSource();
				database.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
				return database;
			})
			.withPropertyValues("sm.coordination.type=jdbc", "sm.cache.jdbc.initialize-schema=never");
		ApplicationContextRunner user = noTables.withBean(CacheUser.class);
		String script = "dev/sm/storage/jdbc/h2/V1__sm.sql";
		noTables.run((context) -> assertThat(context).hasNotFailed());
		user.run((context) -> assertThat(context).getFailure().hasStackTraceContaining(script));
		noTables.withBean(PoolsUser.class)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining(script));
		noTables.withPropertyValues("sm.cache.spring.enabled=true")
			.withUserConfiguration(Caching.class)
			.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, CacheAutoConfiguration.class))
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining(script));
		user.withPropertyValues("sm.cache.jdbc.initialize-schema=always")
			.run((context) -> assertThat(context).hasNotFailed());
		user.withPropertyValues("sm.cache.pools.default.nodes.database.url=jdbc:postgresql://127.0.0.1:1/down",
				"sm.cache.pools.default.timeout=100ms")
			.run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	void missingLibraryFailsTheStart() {
		this.runner.withClassLoader(new FilteredClassLoader(HikariDataSource.class))
			.run((context) -> assertThat(context).getFailure()
				.rootCause()
				.isInstanceOfSatisfying(StartFailureException.class, (ex) -> assertThat(ex.getAction())
					.startsWith("Add org.springframework.boot:spring-boot-starter-jdbc to")));
	}

	@Test
	void missingDriverFailsTheStart() {
		this.runner.withClassLoader(new FilteredClassLoader("org.h2"))
			.run((context) -> assertThat(context).getFailure()
				.hasStackTraceContaining("add com.h2database:h2 to the dependencies"));
	}

	@Test
	void nothingOfItIsThereWithoutItsLibraries() {
		this.runner.withClassLoader(new FilteredClassLoader("com.zaxxer.hikari", "org.springframework.jdbc"))
			.withPropertyValues("sm.cache.pools.p.nodes.n1.url=memory:")
			.run((context) -> assertThat(context).hasNotFailed().doesNotHaveBean(JdbcNodeFactory.class));
	}

	record PoolsUser(ShardedTemplates pools) {
	}

	record CacheUser(ShardedTemplate cache) {
	}

	@EnableCaching
	static class Caching {

	}

}
