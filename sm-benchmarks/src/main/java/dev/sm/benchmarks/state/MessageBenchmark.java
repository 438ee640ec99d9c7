package dev.sm.benchmarks.state;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;

import dev.sm.message.Inbox;
import dev.sm.system.launcher.Servers;
import dev.sm.system.launcher.Waits;

import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.util.Assert;

/**
 * Measures the time from a commit to the listener, beside db-scheduler on one PostgreSQL.
 * Then it measures what these cost: a million later timers, and the backlog of a key that
 * hangs.
 */
public final class MessageBenchmark {

	private final String url;

	private final JdbcTemplate jdbc;

	private MessageBenchmark(String url) {
		this.url = url;
		this.jdbc = new JdbcTemplate(new SingleConnectionDataSource(url, true));
	}

	public static void main(String[] args) {
		try (Servers servers = new Servers()) {
			String url = servers.postgreSql();
			new MessageBenchmark(url).run();
		}
	}

	private void run() {
		this.jdbc.execute(MessageApplication.TABLES);
		try (Running owner = start(true); Running sender = start(false)) {
			owner.application().scheduler.get().start();
			for (Way way : Way.values()) {
				latency(way, sender.application(), owner.application());
			}
			owner.application().scheduler.get().stop();
			owner.application().inbox.schedule("later", 0L, Instant.now().plus(Duration.ofDays(1)));
		}
		idle("one later timer");
		copy("timer", "encode(sha256(int4send(n)), 'hex')", "seq", 1_000_000);
		idle("a million later timers");
		hangingKey();
	}

	/** The time includes the insert and the commit. The first half warms up. */
	private void latency(Way way, MessageApplication sender, MessageApplication owner) {
		int messages = (way == Way.SM) ? 1000 : 200;
		for (int n = 0; n < 2 * messages; n++) {
			way.send(sender, "key-" + n, System.nanoTime());
			Waits.sleep(3);
		}
		print(way + ", from commit to listener", take(owner.delays, 2 * messages).subList(messages, 2 * messages));
	}

	private void idle(String what) {
		long begun = System.nanoTime();
		try (Running owner = start(true)) {
			long millis = (System.nanoTime() - begun) / 1_000_000;
			Waits.sleep(500);
			owner.polls().clear();
			print(what + ", idle poll query", take(owner.polls(), 5));
			System.gc();
			System.out.printf("%-50s first message after %d ms, %.1f MB of heap%n", what, millis,
					ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() / 1e6);
		}
	}

	private void hangingKey() {
		try (Running owner = start(true); Running sender = start(false)) {
			Inbox<Long> inbox = sender.application().inbox;
			inbox.send("first", 0L);
			take(owner.application().delays, 1);
			inbox.send(MessageApplication.HANGING, 0L);
			copy("not timer and entry_key = '" + MessageApplication.HANGING + "'", "key_hash",
					"nextval(pg_get_serial_sequence('sm_message', 'seq'))", 100_000);
			owner.polls().clear();
			// due too late for a notice, so that a poll must find them behind the backlog
			for (int n = 0; n < 50; n++) {
				Duration delay = Duration.ofMillis(1100);
				inbox.schedule("key-" + n, System.nanoTime() + delay.toNanos(), Instant.now().plus(delay));
				Waits.sleep(50);
			}
			print("behind a hanging key, a timer is late by", take(owner.application().delays, 50));
			print("behind a hanging key, poll query", List.copyOf(owner.polls()));
			for (int n = 0; n < 100; n++) {
				inbox.send("key-" + n, System.nanoTime());
				Waits.sleep(10);
			}
			print("behind a hanging key, from commit to listener", take(owner.application().delays, 100));
			owner.polls().clear();
			print("behind a hanging key, later idle poll query", take(owner.polls(), 3));
		}
	}

	/** Copies the one row that meets a condition, under other primary keys. */
	private void copy(String condition, String hash, String seq, int copies) {
		String columns = "id, service, inbox, timer, timer_name, entry_key, shard, shard_count,"
				+ " due_at, next_at, attempts, payload";
		int rows = this.jdbc.update("""
				insert into sm_message (key_hash, seq, %s) select %s, %s, %1$s
				from sm_message, generate_series(1, %d) n where %s order by 1, 2""".formatted(columns, hash, seq,
				copies, condition));
		Assert.state(rows == copies, () -> rows + " rows were copied");
	}

	/** An owner has handled a message when this returns. A sender owns no shard. */
	private Running start(boolean owns) {
		Running running = new Running(SpringApplication.run(MessageApplication.class,
				"--spring.main.web-application-type=none", "--spring.application.name=messages",
				"--spring.datasource.url=" + this.url, "--sm.jdbc.initialize-schema=always", "--sm.peers.port=0",
				"--sm.participant.id=" + (owns ? "owner" : "sender"), "--sm.participant.enabled=" + owns,
				"--spring.main.banner-mode=off", "--logging.level.root=warn"));
		if (owns) {
			running.application().inbox.send("first", 0L);
			take(running.application().delays, 1);
		}
		return running;
	}

	private static List<Long> take(BlockingQueue<Long> times, int count) {
		Waits.until(count + " times are measured", Duration.ofSeconds(30), () -> times.size() >= count);
		List<Long> taken = new ArrayList<>();
		times.drainTo(taken, count);
		return taken;
	}

	private static void print(String what, List<Long> nanos) {
		double[] millis = nanos.stream().mapToDouble((time) -> time / 1e6).sorted().toArray();
		System.out.printf("%-50s p50 %.2f ms, p99 %.2f ms, of %d%n", what, millis[millis.length / 2],
				millis[millis.length * 99 / 100], millis.length);
	}

	private enum Way {

		SM, DB_SCHEDULER;

		void send(MessageApplication application, String key, long message) {
			if (this == SM) {
				application.inbox.send(key, message);
			}
			else {
				application.schedule(key, message);
			}
		}

	}

	private record Running(ConfigurableApplicationContext context) implements AutoCloseable {

		MessageApplication application() {
			return this.context.getBean(MessageApplication.class);
		}

		BlockingQueue<Long> polls() {
			return this.context.getBean(MessageApplication.TimedPool.class).polls;
		}

		@Override
		public void close() {
			application().hang.complete(true);
			this.context.close();
		}

	}

}
