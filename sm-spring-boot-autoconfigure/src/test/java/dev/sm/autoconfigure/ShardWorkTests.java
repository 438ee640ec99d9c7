package dev.sm.autoconfigure;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

import javax.sql.DataSource;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.Shard;
import dev.sm.transaction.FencedTransactions;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.jdbc.support.JdbcTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A handler that says which shards there are and what to do for each, in an application.
 */
@Timeout(60)
class ShardWorkTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmTransactionAutoConfiguration.class));

	@Test
	void rowsArePolledByTheirOwner() {
		ApplicationContextRunner application = this.runner.withUserConfiguration(Database.class, DevicePoller.class)
			.withPropertyValues("spring.application.name=poller", "sm.shards.refresh-interval=50ms");
		application.run((context) -> {
			JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
			eventually(() -> polls(jdbc).keySet().equals(Set.of("a/1", "b")));
			assertThat(context.getBean(ShardManager.class).held()).extracting(Shard::id)
				.containsExactlyInAnyOrder("a/1", "b");
			jdbc.update("insert into device values ('c')");
			jdbc.update("delete from device where id = 'b'");
			eventually(() -> context.getBean(ShardManager.class).held("c").isPresent()
					&& context.getBean(ShardManager.class).held("b").isEmpty());
		});
	}

	@Test
	void handlerThatNamesItsServiceAndItsShardsNeedsNoProperty() {
		this.runner.withUserConfiguration(Regions.class).run((context) -> {
			ShardManager regions = context.getBean(ShardManager.class).forService("regions");
			eventually(() -> regions.held("north").isPresent() && regions.held("south").isPresent());
			assertThat(regions.held()).hasSize(2);
		});
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void applicationWithAHandlerRunsUntilItIsClosed(CapturedOutput output) {
		Set<Thread> before = keepingAlive();
		Set<Thread> running = new HashSet<>();
		this.runner.withUserConfiguration(Regions.class).run((context) -> running.addAll(keepingAlive()));
		running.removeAll(before);
		assertThat(running).singleElement().satisfies((thread) -> {
			thread.join(20_000);
			assertThat(thread.isAlive()).isFalse();
		});
		assertThat(output).containsOnlyOnce("sm keeps this process running");
	}

	@Test
	void processThatIsNoParticipantMayEnd() {
		Set<Thread> before = keepingAlive();
		this.runner.withUserConfiguration(Regions.class)
			.withPropertyValues("sm.participant.enabled=false")
			.run((context) -> {
				assertThat(context).hasNotFailed();
				assertThat(keepingAlive()).isSubsetOf(before);
			});
	}

	@Test
	void applicationWithAWebServerNeedsNoThreadThatKeepsItAlive() {
		Set<Thread> before = keepingAlive();
		this.runner.withUserConfiguration(Regions.class).withPropertyValues("local.server.port=8080").run((context) -> {
			assertThat(context).hasNotFailed();
			assertThat(keepingAlive()).isSubsetOf(before);
		});
	}

	private static Set<Thread> keepingAlive() {
		return Thread.getAllStackTraces()
			.keySet()
			.stream()
			.filter((thread) -> !thread.isDaemon() && thread.getName().equals("sm-keep-alive"))
			.collect(Collectors.toSet());
	}

	@Test
	void applicationThatOnlyAsksNeedsNoHandler() {
		ApplicationContextRunner application = this.runner.withPropertyValues("spring.application.name=asking");
		application.run((first) -> application.run((second) -> {
			ShardRouter one = first.getBean(ShardRouter.class);
			ShardRouter two = second.getBean(ShardRouter.class);
			eventually(() -> one.isOwner("invoices") != two.isOwner("invoices"));
			eventually(() -> first.getBean(ShardManager.class).held().size() == 32);
		}));
	}

	@Test
	void applicationWithoutFencedTransactionsHasNoTable() {
		this.runner.withUserConfiguration(Database.class).run((context) -> {
			assertThat(context).hasSingleBean(FencedTransactions.class);
			assertThat(context.getBean(JdbcTemplate.class)
				.queryForObject("select count(*) from information_schema.tables where table_name = 'SM_SHARD_EPOCH'",
						Integer.class))
				.isZero();
		});
	}

	private static Map<String, Long> polls(JdbcTemplate jdbc) {
		Map<String, Long> polls = new ConcurrentHashMap<>();
		jdbc.queryForList("select device from poll", String.class)
			.forEach((device) -> polls.merge(device, 1L, Long::sum));
		return polls;
	}

	private static void eventually(Callable<Boolean> condition) {
		Awaitility.await().until(condition);
	}

	@Configuration(proxyBeanMethods = false)
	static class Database {

		@Bean
		DataSource dataSource() {
			return new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2)
				.setName(UUID.randomUUID().toString())
				.build();
		}

		@Bean
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

		@Bean
		JdbcTemplate jdbcTemplate(DataSource dataSource) {
			JdbcTemplate jdbc = new JdbcTemplate(dataSource);
			jdbc.execute("create table device (id varchar(100))");
			jdbc.execute("create table poll (device varchar(100))");
			jdbc.execute("insert into device values ('a/1'), ('b')");
			return jdbc;
		}

	}

	@ShardHandler("regions")
	static class Regions {

		@ShardIds
		Set<String> ids() {
			return Set.of("north", "south");
		}

	}

	@ShardHandler
	static class DevicePoller {

		private final JdbcTemplate jdbc;

		private final FencedTransactions transactions;

		DevicePoller(JdbcTemplate jdbc, FencedTransactions transactions) {
			this.jdbc = jdbc;
			this.transactions = transactions;
		}

		@ShardIds
		List<String> devices() {
			return this.jdbc.queryForList("select id from device", String.class);
		}

		@ShardScheduled(fixedDelayString = "${poll.delay:20ms}")
		void poll(Shard device) {
			this.transactions.run(device, () -> this.jdbc.update("insert into poll values (?)", device.id()));
		}

	}

}
