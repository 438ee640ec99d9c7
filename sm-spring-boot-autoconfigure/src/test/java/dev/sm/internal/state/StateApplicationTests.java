package dev.sm.internal.state;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

import javax.sql.DataSource;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.SmTransactionAutoConfiguration;
import dev.sm.autoconfigure.operations.SmMetricsAutoConfiguration;
import dev.sm.autoconfigure.routing.SmCallsAutoConfiguration;
import dev.sm.call.ShardKey;
import dev.sm.coordination.CoordinationStore;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.state.RequestIdReusedException;
import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SimulatedParticipant;
import dev.sm.testkit.SmTest;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

/** A durable state in an application without a handler, and in its tests. */
class StateApplicationTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmTransactionAutoConfiguration.class,
				SmCallsAutoConfiguration.class, AopAutoConfiguration.class))
		.withPropertyValues("spring.application.name=visits", "sm.coordination.type=local")
		.withUserConfiguration(Visits.class);

	@Test
	void outlivesTheApplicationAndItsNumberOfShards() {
		for (int shards : List.of(1, 2)) {
			this.runner.withUserConfiguration(Database.class)
				.withPropertyValues("sm.shards.count=" + shards)
				.run((context) -> {
					assertThat(context.getBean(Visits.class).add("ada")).isEqualTo(shards);
					assertThat(new JdbcTemplate(context.getBean(DataSource.class))
						.queryForList("select 1 from sm_keyed_state where service = 'visits'")).hasSize(1);
				});
		}
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	@Tag("full")
	void warnsThatALaterNameHidesStoredState(CapturedOutput output) {
		ApplicationContextRunner unnamed = this.runner.withUserConfiguration(Database.class)
			.withPropertyValues("spring.application.name=", "sm.shards.count=1");
		unnamed.withPropertyValues("sm.service=application").run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).doesNotContain("has no name");
		unnamed.run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).contains("so its keyed state", "'sm.service=application'");
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	@Tag("full")
	void writerRecoversFromACopyWithAnotherStore(CapturedOutput output) {
		afterStrayCopy("writer", (visits) -> visits.add("ada"), 3);
		assertThat(output).contains("the database has a higher epoch");
	}

	@Test
	@Tag("full")
	void readerRecoversFromACopyWithAnotherStore() {
		afterStrayCopy("reader", (visits) -> visits.get("ada"), 2);
	}

	private void afterStrayCopy(String service, Function<Visits, Integer> use, int expected) {
		ApplicationContextRunner copy = this.runner.withUserConfiguration(Database.class)
			.withPropertyValues("sm.shards.count=1", "sm.service=" + service);
		ConditionFactory held = await().atMost(Duration.ofSeconds(30)).ignoreExceptions();
		copy.run((owner) -> {
			Visits visits = owner.getBean(Visits.class);
			held.until(() -> visits.add("ada") == 1);
			copy.withPropertyValues("sm.coordination.prefix=/stray")
				.run((stray) -> held.until(() -> stray.getBean(Visits.class).add("ada") == 2));
			assertThat(held.until(() -> use.apply(visits), (value) -> value > 1)).isEqualTo(expected);
		});
	}

	@Test
	void requestsWithIdsHaveTheConfiguredRetentionAndAreCounted() {
		this.runner.withUserConfiguration(Database.class)
			.withConfiguration(AutoConfigurations.of(SmMetricsAutoConfiguration.class))
			.withBean(SimpleMeterRegistry.class)
			.withBean(Clock.class, () -> Clock.fixed(Instant.EPOCH, ZoneOffset.UTC))
			.withPropertyValues("sm.service=requests", "sm.shards.count=1", "sm.state.request-retention=90m")
			.run((context) -> {
				MeterRegistry meters = context.getBean(MeterRegistry.class);
				context.getBean("smStateMetrics", MeterBinder.class).bindTo(meters);
				Visits visits = context.getBean(Visits.class);
				for (int attempt = 0; attempt < 3; attempt++) {
					assertThat(visits.addOnce("ada", "a", 1)).isOne();
				}
				assertThatExceptionOfType(RequestIdReusedException.class)
					.isThrownBy(() -> visits.addOnce("ada", "a", 2));
				assertThat(meters.get("sm.state.requests.repeated").functionCounter().count()).isEqualTo(2);
				assertThat(meters.get("sm.state.requests.reused").functionCounter().count()).isOne();
				assertThat(meters.get("sm.state.groups.rejected").functionCounter().count()).isZero();
				assertThat(new JdbcTemplate(context.getBean(DataSource.class))
					.queryForList("select expires_at from sm_receipt", Long.class))
					.containsExactly(Duration.ofMinutes(90).toMillis());
			});
	}

	@Test
	void retentionBelowOneSecondIsRefused() {
		this.runner.withPropertyValues("sm.state.request-retention=999ms")
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("1s or more"));
	}

	@Test
	void oneInstanceNeedsNoDatabase() {
		this.runner.withPropertyValues("sm.shards.count=1")
			.run((context) -> assertThat(context.getBean(Visits.class).add("ada")).isOne());
	}

	@Test
	@Tag("full")
	void sharedStoreNeedsADatabase() {
		this.runner.withBean(CoordinationStore.class, () -> mock(CoordinationStore.class))
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("needs a database"));
	}

	@Test
	@Tag("full")
	void oneOfTwoDatabasesMustBeChosen() {
		DataSource first = new DriverManagerDataSource("jdbc:h2:mem:durable-visits;DB_CLOSE_DELAY=-1");
		DataSource second = new DriverManagerDataSource("jdbc:h2:mem:durable-visits;DB_CLOSE_DELAY=-1");
		ApplicationContextRunner two = this.runner.withBean("first", DataSource.class, () -> first)
			.withBean("second", DataSource.class, () -> second);
		two.run((context) -> assertThat(context).getFailure()
			.rootCause()
			.extracting("action")
			.asString()
			.contains("@Primary"));
		two.withBean("a", JdbcTransactionManager.class, () -> new JdbcTransactionManager(first))
			.withBean("b", JdbcTransactionManager.class, () -> new JdbcTransactionManager(second))
			.withInitializer((context) -> context.getBeanFactory().registerAlias("b", "transactionManager"))
			.run((context) -> assertThat(context).hasNotFailed());
	}

	@Nested
	@Tag("full")
	@SmTest(value = { Visits.class, Database.class }, participants = 2)
	class SimulationWithADatabase {

		@RepeatedTest(2)
		void beginsEmptyAndSurvivesACrash(SimulatedCluster cluster) {
			SimulatedParticipant first = cluster.ownerOfKey("ada");
			first.bean(Visits.class).add("ada");
			first.pause();
			cluster.advance(Duration.ofMinutes(1));
			cluster.settle();
			SimulatedParticipant second = cluster.ownerOfKey("ada");
			assertThat(second.bean(Visits.class).add("ada")).isEqualTo(2);
			first.unpause();
			second.kill();
			cluster.settle();
			assertThat(cluster.ownerOfKey("ada").bean(Visits.class).add("ada")).isEqualTo(3);
			assertThat(new JdbcTemplate(cluster.ownerOfKey("ada").bean(DataSource.class))
				.queryForList("select 1 from sm_test_keyed_state where service = 'test'")).hasSize(1);
		}

		@RepeatedTest(2)
		void beginsWithoutReceiptsAndKeepsThemThroughACrash(SimulatedCluster cluster) {
			cluster.ownerOfKey("ada").bean(Visits.class).addOnce("ada", "a", 5);
			cluster.ownerOfKey("ada").kill();
			cluster.settle();
			Visits visits = cluster.ownerOfKey("ada").bean(Visits.class);
			assertThat(visits.addOnce("ada", "a", 5)).isEqualTo(5);
			assertThat(visits.add("ada")).isEqualTo(6);
		}

	}

	static class Visits {

		private final KeyedState<Integer> visits;

		Visits(KeyedStates states) {
			this.visits = states.durable("visits", int.class);
		}

		int get(@ShardKey String name) {
			return this.visits.get(name);
		}

		int add(@ShardKey String name) {
			return this.visits.update(name, (old) -> (old != null) ? old + 1 : 1);
		}

		int addOnce(@ShardKey(idempotent = true) String name, String requestId, int count) {
			return this.visits.invokeOnce(name, requestId, "add " + count, int.class, (entry) -> {
				entry.setValue(Objects.requireNonNullElse(entry.getValue(), 0) + count);
				return entry.getValue();
			});
		}

	}

	static class Database {

		@Bean
		DataSource dataSource(Environment environment) {
			String name = environment.getProperty("sm.service", environment.getProperty("spring.application.name", ""));
			return new DriverManagerDataSource("jdbc:h2:mem:durable-" + name + ";DB_CLOSE_DELAY=-1");
		}

		@Bean
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

}
