package dev.sm.internal.peer;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;

import dev.sm.autoconfigure.routing.SmCallsAutoConfiguration;
import dev.sm.fixture.ApplicationProcesses;
import dev.sm.fixture.DatabaseBeans;
import dev.sm.job.ShardScheduled;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.simple.JdbcClient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Real processes that crash. Their sessions last ten minutes, so only a lifeline can
 * explain a takeover.
 */
@Tag("full")
@Timeout(300)
class CrashTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(90);

	@TempDir
	private Path directory;

	private ApplicationProcesses start(String feature, String... names) throws Exception {
		ApplicationProcesses processes = new ApplicationProcesses(Application.class, this.directory,
				"--feature=" + feature, "--spring.application.name=crashes", "--sm.coordination.type=jdbc",
				"--sm.coordination.session-ttl=10m", "--sm.shards.count=6", "--sm.peers.port=0",
				"--server.address=127.0.0.1", "--logging.level." + Lifelines.class.getName() + "=debug");
		processes.jdbc().sql("create table journal (instance varchar(10), what varchar(100))").update();
		for (String name : names) {
			processes.start(name);
			await().atMost(TIMEOUT).until(() -> Files.readString(processes.log(name)).contains("Started "));
		}
		for (String name : names) {
			await().atMost(TIMEOUT)
				.until(() -> Files.readAllLines(processes.log(name))
					.stream()
					.filter((line) -> line.contains("A lifeline from"))
					.count() >= names.length - 1);
		}
		return processes;
	}

	private static List<String> instancesThat(ApplicationProcesses processes, String what) {
		return processes.jdbc()
			.sql("select instance from journal where what like ?")
			.param(what)
			.query(String.class)
			.list();
	}

	@Test
	void aLongRunIsRepeatedWithoutWaitingForItsSessionOrItsLease() throws Exception {
		try (ApplicationProcesses processes = start("job", "a", "b")) {
			// a run counts as long, and gets its lease, after a second
			await().atMost(TIMEOUT)
				.during(Duration.ofSeconds(3))
				.until(() -> instancesThat(processes, "run").equals(List.of("a")));
			processes.kill("a");
			await().atMost(Duration.ofSeconds(50)).until(() -> instancesThat(processes, "run").contains("b"));
			assertThat(processes.log("b")).content().contains("the instance 'a'", "has ended without a handoff");
		}
	}

	@Test
	void aFatalMessageEndsTwoInstancesAndTheThirdGoesOn() throws Exception {
		try (ApplicationProcesses processes = start("inbox", "a", "b", "c")) {
			processes.jdbc().sql("insert into journal values ('', 'send')").update();
			await().atMost(TIMEOUT).until(() -> instancesThat(processes, "fatal").size() == 2);
			processes.jdbc().sql("insert into journal values ('', 'send more')").update();
			await().atMost(Duration.ofSeconds(50)).until(() -> instancesThat(processes, "key%").size() == 50);
			assertThat(instancesThat(processes, "fatal")).hasSize(2).doesNotHaveDuplicates();
			assertThat(processes.jdbc().sql("select error from sm_message").query(String.class).list()).singleElement()
				.asString()
				.contains("when an instance crashed");
		}
	}

	@Import(DatabaseBeans.class)
	@ImportAutoConfiguration(SmCallsAutoConfiguration.class)
	static class Application {

		public static void main(String[] arguments) {
			SpringApplication.run(Application.class, arguments);
		}

		@Bean
		Journal journal(JdbcClient jdbc, @Value("${sm.participant.id}") String instance) {
			return new Journal(jdbc, instance);
		}

		@Bean
		@ConditionalOnProperty(name = "feature", havingValue = "job")
		EndlessJob job(Journal journal) {
			return new EndlessJob(journal);
		}

		/** Sends messages when the test asks for them in the journal. */
		@Bean
		@ConditionalOnProperty(name = "feature", havingValue = "inbox")
		ApplicationRunner sender(Inboxes inboxes, Journal journal) {
			Inbox<String> inbox = inboxes.atLeastOnce("work", String.class, (delivery) -> {
				journal.add(delivery.key());
				if (delivery.key().equals("fatal")) {
					Runtime.getRuntime().halt(1);
				}
			});
			return (arguments) -> CompletableFuture.runAsync(() -> {
				await().forever().until(() -> journal.has("send"));
				if (journal.instance().equals("a")) {
					inbox.send("fatal", "");
				}
				await().forever().until(() -> journal.has("send more"));
				IntStream.range(0, 50).forEach((i) -> inbox.send("key" + i, ""));
			});
		}

	}

	record Journal(JdbcClient jdbc, String instance) {

		void add(String what) {
			this.jdbc.sql("insert into journal values (?, ?)").params(this.instance, what).update();
		}

		boolean has(String what) {
			return !this.jdbc.sql("select 1 from journal where what = ?").param(what).query().listOfRows().isEmpty();
		}

	}

	static class EndlessJob {

		private final Journal journal;

		EndlessJob(Journal journal) {
			this.journal = journal;
		}

		@ShardScheduled(fixedDelay = 1000)
		void run() throws InterruptedException {
			this.journal.add("run");
			new CountDownLatch(1).await();
		}

	}

}
