package dev.sm.testkit;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.UUID;

import javax.sql.DataSource;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.SmTransactionAutoConfiguration;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.job.JobRun;
import dev.sm.job.Jobs;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardState;
import dev.sm.shard.Shard;
import dev.sm.transaction.FencedTransactions;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

/** Transactions, properties and failures of the beans in a simulated cluster. */
class SimulatedApplicationTests {

	private final ApplicationContextRunner database = new ApplicationContextRunner().withBean(DataSource.class, () -> {
		DataSource dataSource = new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2)
			.generateUniqueName(true)
			.build();
		new JdbcTemplate(dataSource).execute("create table attempt (n int)");
		return dataSource;
	}, (bean) -> bean.setDestroyMethodName("shutdown")).withUserConfiguration(Transactions.class);

	private static SimulatedCluster start(ApplicationContext parent, Class<?> bean, String... properties) {
		SimulatedCluster cluster = SimulatedCluster.builder()
			.service("test", 1)
			.beans(parent, bean)
			.properties(properties)
			.build();
		cluster.start("p1");
		return cluster;
	}

	private static void writeAndChangeOwner(ApplicationContext parent) {
		JdbcTemplate jdbc = new JdbcTemplate(parent.getBean(DataSource.class));
		try (SimulatedCluster cluster = start(parent, Writer.class)) {
			cluster.allowFailures();
			cluster.advance(Duration.ofMinutes(1));
			assertThat(jdbc.queryForList("select n from attempt", Integer.class)).containsExactly(2);
			cluster.participant("p1").stop();
			cluster.start("p2");
			cluster.advance(Duration.ofMinutes(1));
			assertThat(cluster.participant("p2").held()).hasSize(1);
		}
		jdbc.execute("delete from attempt");
	}

	@Test
	void failedRunRollsBackAndNoTestFencesTheNext() {
		this.database.run((parent) -> {
			writeAndChangeOwner(parent);
			writeAndChangeOwner(parent);
		});
	}

	@Test
	@Tag("full")
	void contextOfTheTestMayRunSmItself() {
		this.database
			.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmTransactionAutoConfiguration.class))
			.withUserConfiguration(Declarative.class, Writer.class)
			.withPropertyValues("sm.service=test", "sm.shards.count=1", "sm.jobs.enabled=false",
					"sm.coordination.prefix=/" + UUID.randomUUID())
			.run((parent) -> {
				await().untilAsserted(() -> assertThat(parent.getBean(ShardManager.class).describe().shards())
					.allMatch((shard) -> shard.state() == ShardState.HELD)
					.isNotEmpty());
				writeAndChangeOwner(parent);
			});
	}

	@Test
	void virtualClockHasTheZoneOfTheClockThatItReplaces() {
		runAtThreeInTokyo(null, Nightly.class, Tokyo.class);
		new ApplicationContextRunner().withUserConfiguration(Tokyo.class)
			.run((parent) -> runAtThreeInTokyo(parent, Nightly.class));
	}

	private static void runAtThreeInTokyo(ApplicationContext parent, Class<?>... beans) {
		try (SimulatedCluster cluster = SimulatedCluster.builder().beans(parent, beans).build()) {
			SimulatedParticipant participant = cluster.start("p1");
			cluster.settle();
			assertThat(participant.bean(Nightly.class).clock()).isSameAs(cluster.clock());
			assertThat(participant.bean(Jobs.class).status("nightly").nextRun()).isEqualTo("2023-11-15T18:00:00Z");
		}
	}

	@Test
	void fenceWithoutADatabaseSaysWhatToAdd() {
		try (SimulatedCluster cluster = start(null, Nightly.class)) {
			assertThatException().isThrownBy(() -> cluster.participant("p1").bean(FencedTransactions.class))
				.withStackTraceContaining("Add H2");
		}
	}

	@Test
	void transactionOfTheTestIsRefused() {
		this.database.run((parent) -> {
			try (SimulatedCluster cluster = start(parent, Writer.class)) {
				new TransactionTemplate(new JdbcTransactionManager(parent.getBean(DataSource.class)))
					.executeWithoutResult((status) -> assertThatIllegalStateException().isThrownBy(cluster::settle)
						.withMessageContaining("NOT_SUPPORTED"));
			}
		});
	}

	@Test
	void propertiesComeFromTheClusterThenTheTestThenTheFiles(@TempDir Path folder) throws Exception {
		Path file = Files.writeString(folder.resolve("application.properties"), "a=1s\nb=1s\nlongDelay=1s");
		new ApplicationContextRunner().withPropertyValues("a=2s", "b=2s", "spring.config.location=" + file.toUri())
			.run((parent) -> {
				try (SimulatedCluster cluster = start(parent, Configured.class, "a=3s")) {
					assertThat(cluster.participant("p1").bean(Configured.class).delays).extracting(Duration::toSeconds)
						.containsExactly(3L, 2L, 1L);
				}
			});
		assertThatException().isThrownBy(() -> start(null, Configured.class))
			.withStackTraceContaining("Could not resolve placeholder 'a'");
		assertThatException().isThrownBy(() -> start(null, Configured.class, "sm.shards.count=2"))
			.withMessageContaining("does not read 'sm.shards.count'");
	}

	@Test
	void failedRunEndsTheAdvance() {
		try (SimulatedCluster cluster = start(null, Broken.class, "delay=1h")) {
			assertThatExceptionOfType(AssertionError.class).isThrownBy(() -> cluster.advance(Duration.ofDays(1)))
				.withMessageContainingAll("Broken.run", "p1", "allowFailures")
				.withCauseInstanceOf(ArithmeticException.class);
			assertThat(cluster.failures()).hasSize(1);
		}
	}

	@Nested
	@SmTest(value = Broken.class, participants = 1, properties = "delay=1h")
	class RunThatFailedBeforeTheTest {

		@Test
		void failsItAtTheEnd(SimulatedCluster cluster) {
			assertThatExceptionOfType(AssertionError.class).isThrownBy(cluster::close);
		}

		@Test
		void canBeAllowed(SimulatedCluster cluster) {
			cluster.allowFailures();
			cluster.advance(Duration.ofHours(1));
			assertThat(cluster.failures()).hasSize(2);
		}

	}

	static class Transactions {

		@Bean
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

	@EnableTransactionManagement
	static class Declarative {

	}

	static class Broken {

		@Transactional
		@ShardScheduled(fixedDelayString = "${delay}")
		void run() {
			throw new ArithmeticException("broken");
		}

	}

	static class Configured {

		@Value("${a},${b},${long-delay}")
		List<Duration> delays;

		@ShardScheduled(fixedDelayString = "${long-delay}")
		void run() {
		}

	}

	@ShardHandler
	@Transactional
	static class Writer {

		private final JdbcTemplate jdbc;

		private final FencedTransactions fence;

		Writer(DataSource dataSource, FencedTransactions fence) {
			this.jdbc = new JdbcTemplate(dataSource);
			this.fence = fence;
		}

		@OnShardAdd
		void add(Shard shard) {
			this.fence.join(shard);
		}

		@ShardScheduled(name = "write", fixedDelayString = "1h", retries = 1)
		void write(Shard shard, JobRun run) {
			this.fence.join(shard);
			this.jdbc.update("insert into attempt values (?)", run.attempt());
			assertThat(run.attempt()).isEqualTo(2);
		}

	}

	static class Tokyo {

		@Bean
		Clock clock() {
			return Clock.system(ZoneId.of("Asia/Tokyo"));
		}

	}

	record Nightly(Clock clock) {

		@ShardScheduled(name = "nightly", cron = "0 0 3 * * *")
		void run() {
		}

	}

}
