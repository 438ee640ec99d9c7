package dev.sm.benchmarks.polling;

import javax.sql.DataSource;

import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;

import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "1m")
class ShedLockPoller {

	private final Devices devices;

	ShedLockPoller(Devices devices) {
		this.devices = devices;
	}

	@Scheduled(cron = "*/5 * * * * *")
	@SchedulerLock(name = "poll", lockAtLeastFor = "4s")
	void poll() {
		this.devices.ids().forEach(this.devices::poll);
	}

	@Bean
	static LockProvider locks(DataSource database) {
		return new JdbcTemplateLockProvider(database);
	}

}
