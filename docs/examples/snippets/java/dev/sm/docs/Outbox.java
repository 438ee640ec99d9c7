package dev.sm.docs;

import dev.sm.job.ShardScheduled;

import org.springframework.stereotype.Service;

// tag::job[]
@Service
class Outbox {

	@ShardScheduled(fixedDelayString = "1s") // or cron
	void send() {
		System.out.println("Sending mail");
	}

}
// end::job[]
