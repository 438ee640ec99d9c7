package dev.sm.docs;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.stereotype.Service;

@Service
@EnableScheduling
class RegisteredBilling implements SchedulingConfigurer {

	private final String cron;

	RegisteredBilling(@Value("${billing.cron}") String cron) {
		this.cron = cron;
	}

	@Override
	public void configureTasks(ScheduledTaskRegistrar tasks) {
		tasks.addCronTask(this::sendInvoices, this.cron); // from billing.cron
	}

	void sendInvoices() {
		System.out.println("Sending invoices");
	}

}
