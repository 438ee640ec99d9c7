package dev.sm.benchmarks.state;

import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

import javax.sql.DataSource;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.task.helper.OneTimeTask;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import com.zaxxer.hikari.HikariDataSource;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;

import org.springframework.aop.support.AopUtils;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.util.function.SingletonSupplier;

/**
 * An application with an inbox and a task of db-scheduler, which share a pool and a
 * handler. A message is the {@link System#nanoTime()} at which it should be handled.
 */
@EnableAutoConfiguration
@Import(MessageApplication.TimedPool.class)
class MessageApplication {

	static final String TABLES = """
			create table scheduled_tasks (task_name text, task_instance text, task_data bytea,
				execution_time timestamptz not null, picked boolean not null, picked_by text,
				last_success timestamptz, last_failure timestamptz, consecutive_failures int,
				last_heartbeat timestamptz, version bigint not null, priority smallint,
				primary key (task_name, task_instance));
			create index on scheduled_tasks (execution_time);
			create index on scheduled_tasks (last_heartbeat)""";

	/** The listener of this key does not return until {@link #hang} is completed. */
	static final String HANGING = "hanging";

	final CompletableFuture<Boolean> hang = new CompletableFuture<>();

	/** How late each handler began, in nanoseconds. */
	final BlockingQueue<Long> delays = new LinkedBlockingQueue<>();

	final Inbox<Long> inbox;

	private final OneTimeTask<Long> task = Tasks.oneTime("work", Long.class)
		.execute((instance, context) -> handle(instance.getId(), instance.getData()));

	/** Made at its first use, because it needs PostgreSQL. */
	final Supplier<Scheduler> scheduler;

	MessageApplication(Inboxes inboxes, DataSource pool) {
		this.inbox = inboxes.transactional("work", Long.class, (message) -> handle(message.key(), message.message()));
		this.scheduler = SingletonSupplier.of(() -> Scheduler.create(pool, this.task)
			.pollingInterval(Duration.ofMillis(200))
			.pollUsingLockAndFetch(2, 20)
			.build());
	}

	/** db-scheduler has no keys, so each message is an instance of its own. */
	void schedule(String key, long message) {
		this.scheduler.get().schedule(this.task.instance(key + "/" + message, message), Instant.now());
	}

	private void handle(String key, long due) {
		if (key.equals(HANGING)) {
			this.hang.join();
			return;
		}
		this.delays.add(System.nanoTime() - due);
	}

	/**
	 * Knows the queries of a poll by their SQL, and times each until its connection is
	 * back. The gauges search the same index, but only they read {@code due_at}.
	 */
	static class TimedPool extends HikariDataSource {

		final BlockingQueue<Long> polls = new LinkedBlockingQueue<>();

		TimedPool(Environment environment) {
			setJdbcUrl(environment.getRequiredProperty("spring.datasource.url"));
		}

		@Override
		public Connection getConnection() throws SQLException {
			Connection connection = super.getConnection();
			long begun = System.nanoTime();
			AtomicBoolean isPoll = new AtomicBoolean();
			return (Connection) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { Connection.class },
					(proxy, method, args) -> {
						if (method.getName().equals("prepareStatement") && args[0] instanceof String sql
								&& sql.contains("shard_count >") && !sql.contains("due_at")) {
							isPoll.set(true);
						}
						if (method.getName().equals("close") && isPoll.getAndSet(false)) {
							this.polls.add(System.nanoTime() - begun);
						}
						return method.getName().equals("equals") ? proxy == args[0]
								: AopUtils.invokeJoinpointUsingReflection(connection, method, args);
					});
		}

	}

}
