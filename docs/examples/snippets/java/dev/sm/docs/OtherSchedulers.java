package dev.sm.docs;

import com.github.kagkarlsson.scheduler.task.Task;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import com.github.kagkarlsson.scheduler.task.schedule.Schedules;
import dev.sm.handler.ShardScheduled;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.quartz.Job;
import org.quartz.JobBuilder;
import org.quartz.JobDetail;
import org.quartz.JobExecutionContext;
import org.quartz.Trigger;
import org.quartz.TriggerBuilder;

import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.Scheduled;

import static org.quartz.CronScheduleBuilder.cronSchedule;

/** The job of {@link Billing} with other libraries: docs/jobs.md. */
class OtherSchedulers {

	// tag::shedlock[]
	@Scheduled(cron = "0 0 3 * * *")
	@SchedulerLock(name = "invoices", lockAtMostFor = "30m")
	void sendInvoices() {
		// runs at three, on the instance that gets the lock
	}
	// end::shedlock[]

	static class Switching {

		// tag::switching[]
		@ShardScheduled(name = "invoices", cron = "0 0 3 * * *")
		@SchedulerLock(name = "invoices", lockAtMostFor = "30m")
		void sendInvoices() {
			// the lock stays until all instances are new
		}
		// end::switching[]

	}

	class DbScheduler {

		// tag::db-scheduler[]
		@Bean
		Task<Void> invoices() {
			return Tasks.recurring("invoices", Schedules.cron("0 0 3 * * *"))
				.execute((task, context) -> sendInvoices());
		}
		// end::db-scheduler[]

	}

	class Quartz {

		// tag::quartz[]
		@Bean
		JobDetail invoices() {
			return JobBuilder.newJob(InvoiceJob.class)
				.withIdentity("invoices")
				.storeDurably()
				.requestRecovery()
				.build();
		}

		@Bean
		Trigger atThree(JobDetail invoices) {
			return TriggerBuilder.newTrigger().forJob(invoices).withSchedule(cronSchedule("0 0 3 * * ?")).build();
		}
		// end::quartz[]

	}

	static class InvoiceJob implements Job {

		@Override
		public void execute(JobExecutionContext context) {
		}

	}

}
