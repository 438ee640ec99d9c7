package dev.sm.benchmarks.polling;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

import javax.sql.DataSource;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.task.CompletionHandler.OnCompleteReschedule;
import com.github.kagkarlsson.scheduler.task.TaskInstance;
import com.github.kagkarlsson.scheduler.task.helper.CustomTask;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import com.github.kagkarlsson.scheduler.task.schedule.FixedDelay;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;
import dev.sm.system.launcher.Database;
import dev.sm.system.launcher.Jvm;
import dev.sm.system.launcher.Waits;
import dev.sm.transaction.FencedTransactions;

import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.FileSystemUtils;

/**
 * Measures how many runs a second two instances sustain, with sm and with db-scheduler.
 * Each of 10,000 rows is always due, each run inserts one row, and each instance has ten
 * threads for runs. The database does not wait for its disk.
 */
public final class Throughput {

	private static final int ROWS = 10_000;

	private static final int THREADS = 10;

	private static final Duration WARM_UP = Duration.ofSeconds(20);

	private static final Duration MEASURED = Duration.ofSeconds(10);

	private static final String TABLES = """
			drop schema if exists sm_throughput cascade;
			create schema sm_throughput;
			create table device as select 'device-' || x as id from generate_series(1, %d) x;
			create table started (instance text);
			create table poll (device text, instance text, at bigint);
			create table scheduled_tasks (task_name text, task_instance text, task_data bytea,
			execution_time timestamptz, picked boolean, picked_by text, last_success timestamptz,
			last_failure timestamptz, consecutive_failures int, last_heartbeat timestamptz, version bigint,
			priority smallint, primary key (task_name, task_instance));
			create index on scheduled_tasks (execution_time);
			create index on scheduled_tasks (last_heartbeat)""".formatted(ROWS);

	private Throughput() {
	}

	public static void main(String[] args) throws Exception {
		Path directory = Files.createTempDirectory("sm-jobs-");
		try (Database database = Database.of(Database.Product.POSTGRESQL, directory)) {
			database.start();
			run(database.url() + "&currentSchema=sm_throughput", directory.resolve("instances.log"));
		}
		FileSystemUtils.deleteRecursively(directory);
	}

	private static void run(String url, Path log) throws IOException {
		JdbcClient jdbc = JdbcClient.create(new DriverManagerDataSource(url));
		for (Class<?> scheduler : List.of(Sm.class, SmFenced.class, DbScheduler.class)) {
			jdbc.sql(TABLES).update();
			List<Process> instances = new ArrayList<>();
			try {
				instances.add(start(scheduler, "a", url, log));
				instances.add(start(scheduler, "b", url, log));
				while (jdbc.sql("select count(*) from started").query(Integer.class).single() < instances.size()) {
					if (!instances.stream().allMatch(Process::isAlive)) {
						throw new IllegalStateException("an instance did not start: see " + log);
					}
					Waits.sleep(500);
				}
				Waits.sleep(WARM_UP.toMillis());
				long from = System.currentTimeMillis();
				Waits.sleep(MEASURED.toMillis());
				System.out.println(scheduler.getSimpleName() + ": "
						+ jdbc.sql("""
								select count(*) / ? || ' runs a second, for ' || count(distinct device) || ' rows, on '
								|| count(distinct instance) || ' instances' from poll where at >= ? and at < ?""")
							.params(MEASURED.toSeconds(), from, from + MEASURED.toMillis())
							.query(String.class)
							.single());
			}
			finally {
				instances.forEach((instance) -> instance.destroyForcibly().onExit().join());
			}
		}
	}

	private static Process start(Class<?> scheduler, String instance, String url, Path log) throws IOException {
		return new ProcessBuilder(Jvm.of(PollingInstance.class)
			.with("-Xmx1g")
			.command(List.of(scheduler.getName(), "--instance=" + instance, "--spring.datasource.url=" + url,
					"--spring.application.name=poller", "--sm.peers.port=0",
					"--sm.enabled=" + (scheduler != DbScheduler.class), "--sm.jdbc.initialize-schema=always")))
			.redirectErrorStream(true)
			.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
			.start();
	}

	@ShardHandler
	record Sm(Devices devices) {

		@ShardIds
		List<String> ids() {
			return this.devices.ids();
		}

		@ShardScheduled(fixedDelay = 1, concurrency = THREADS)
		void poll(String device) {
			this.devices.poll(device);
		}

	}

	@ShardHandler
	record SmFenced(Devices devices, FencedTransactions transactions) {

		@ShardIds
		List<String> ids() {
			return this.devices.ids();
		}

		@ShardScheduled(fixedDelay = 1, concurrency = THREADS)
		void poll(Shard device) {
			this.transactions.run(device, () -> this.devices.poll(device.id()));
		}

	}

	static class DbScheduler {

		/** With the settings that its documentation gives for high throughput. */
		@Bean(initMethod = "start", destroyMethod = "stop")
		Scheduler scheduler(DataSource database, Devices devices) {
			CustomTask<Void> poll = Tasks.custom("poll", Void.class).execute((device, context) -> {
				devices.poll(device.getId());
				return new OnCompleteReschedule<>(FixedDelay.ofMillis(1));
			});
			return Scheduler.create(database, poll)
				.startTasks(Tasks.recurring("refresh", FixedDelay.ofHours(1))
					.execute((task, context) -> context.getSchedulerClient()
						.scheduleBatch(devices.ids().stream().<TaskInstance<?>>map(poll::instance).toList(),
								Instant.now())))
				.threads(THREADS)
				.pollingInterval(Duration.ofSeconds(1))
				.pollUsingLockAndFetch(0.5, 4)
				.build();
		}

	}

}
