package dev.sm.docs;

import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.job.JobStatus;
import dev.sm.job.Jobs;
import dev.sm.manager.ShardManager;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs the code of docs/jobs.md.
 */
class JobsDocsTests {

	private static final Instant THREE = Instant.parse("2026-01-01T03:00:00Z");

	private final AtomicReference<Instant> now = new AtomicReference<>(THREE.minusSeconds(3600));

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withPropertyValues("sm.coordination.prefix=/" + UUID.randomUUID())
		.withBean(Clock.class, () -> ((InstantSource) this.now::get).withZone(ZoneOffset.UTC));

	@Test
	void afterTheSwitchAJobRunsOnceAndStillTakesItsLock() {
		List<String> locks = new CopyOnWriteArrayList<>();
		ApplicationContextRunner instance = this.runner.withUserConfiguration(Locks.class)
			.withBean(LockProvider.class, () -> (lock) -> {
				locks.add(lock.getName());
				return Optional.of(() -> {
				});
			})
			.withBean(Billing.class)
			.withBean(OtherSchedulers.Switching.class);
		instance.run((first) -> instance.run((second) -> {
			Jobs jobs = second.getBean(Jobs.class);
			Awaitility.await().until(() -> jobs.status().stream().allMatch((job) -> THREE.equals(job.nextRun())));
			assertThat(locks).isEmpty();
			this.now.set(THREE);
			Awaitility.await().until(() -> jobs.status().stream().allMatch((job) -> THREE.equals(job.lastSuccess())));
			assertThat(jobs.status()).extracting(JobStatus::job).containsOnly("Billing.sendInvoices", "invoices");
			assertThat(jobs.shards("Billing.sendInvoices")).hasSize(1);
			assertThat(locks).containsExactly("invoices");
		}));
	}

	@Test
	void eachTenantHasTheScheduleOfItsRow() {
		EmbeddedDatabase database = new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2)
			.generateUniqueName(true)
			.build();
		JdbcClient jdbc = JdbcClient.create(database);
		jdbc.sql("create table tenant (id bigint, schedule varchar)").update();
		jdbc.sql("insert into tenant values (1, null), (2, '0 0 8 * * * Europe/Berlin')").update();
		try {
			this.runner.withBean(TenantReports.class, jdbc).run((context) -> {
				Jobs jobs = context.getBean(Jobs.class);
				awaitNextRun(jobs, "1", "06:00");
				awaitNextRun(jobs, "2", "07:00");
				jdbc.sql("update tenant set schedule = '0 30 9 * * *' where id = 1").update();
				context.getBean(ShardManager.class).refresh();
				awaitNextRun(jobs, "1", "09:30");
			});
		}
		finally {
			database.shutdown();
		}
	}

	private static void awaitNextRun(Jobs jobs, String tenant, String time) {
		Awaitility.await()
			.ignoreExceptions()
			.untilAsserted(
					() -> assertThat(jobs.status("report", tenant).nextRun()).isEqualTo("2026-01-01T" + time + ":00Z"));
	}

	@EnableSchedulerLock(defaultLockAtMostFor = "30m")
	static class Locks {

	}

}
