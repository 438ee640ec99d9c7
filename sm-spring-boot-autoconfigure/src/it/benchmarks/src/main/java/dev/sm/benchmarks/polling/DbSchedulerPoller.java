package dev.sm.benchmarks.polling;

import java.time.Duration;
import java.time.Instant;

import javax.sql.DataSource;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.task.CompletionHandler.OnCompleteRemove;
import com.github.kagkarlsson.scheduler.task.CompletionHandler.OnCompleteReschedule;
import com.github.kagkarlsson.scheduler.task.helper.CustomTask;
import com.github.kagkarlsson.scheduler.task.helper.RecurringTask;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import com.github.kagkarlsson.scheduler.task.schedule.FixedDelay;

import org.springframework.context.annotation.Bean;

class DbSchedulerPoller {

	@Bean
	CustomTask<Void> poll(Devices devices) {
		return Tasks.custom("poll", Void.class).execute((device, context) -> {
			if (!devices.exists(device.getId())) {
				return new OnCompleteRemove<>();
			}
			devices.poll(device.getId());
			return new OnCompleteReschedule<>(FixedDelay.ofSeconds(5));
		});
	}

	@Bean
	RecurringTask<Void> refresh(Devices devices, CustomTask<Void> poll) {
		return Tasks.recurring("refresh", FixedDelay.ofSeconds(30))
			.execute((task, context) -> devices.ids()
				.forEach((id) -> context.getSchedulerClient().scheduleIfNotExists(poll.instance(id), Instant.now())));
	}

	@Bean(initMethod = "start", destroyMethod = "stop")
	Scheduler scheduler(DataSource database, CustomTask<Void> poll, RecurringTask<Void> refresh) {
		return Scheduler.create(database, poll).startTasks(refresh).pollingInterval(Duration.ofSeconds(1)).build();
	}

}
