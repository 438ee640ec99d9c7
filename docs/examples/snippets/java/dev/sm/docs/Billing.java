package dev.sm.docs;

import dev.sm.job.ShardScheduled;

import org.springframework.stereotype.Service;

// tag::single[]
@Service
class Billing {

	@ShardScheduled(cron = "0 0 3 * * *")
	void sendInvoices() {
		System.out.println("Sending invoices"); // at 3:00, on one instance
	}

}
// end::single[]
