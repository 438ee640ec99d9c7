package dev.sm.docs;

import dev.sm.job.ShardScheduled;

import org.springframework.stereotype.Service;

@Service
class ConfiguredBilling {

	@ShardScheduled(name = "invoices", cron = "${billing.cron}")
	void sendInvoices() {
		System.out.println("Sending invoices");
	}

}
