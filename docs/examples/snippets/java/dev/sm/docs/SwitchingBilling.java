package dev.sm.docs;

import dev.sm.job.ShardScheduled;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;

import org.springframework.stereotype.Service;

@Service
class SwitchingBilling {

	@ShardScheduled(name = "invoices", cron = "0 0 3 * * *")
	@SchedulerLock(name = "invoices", lockAtMostFor = "30m")
	void sendInvoices() {
		System.out.println("Sending invoices");
	}

}
