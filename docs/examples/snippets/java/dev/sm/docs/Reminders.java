package dev.sm.docs;

import java.time.Instant;
import java.util.List;

import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;

import org.springframework.stereotype.Service;

// tag::timer[]
@Service
class Reminders {

	private final Inbox<String> inbox;

	Reminders(Inboxes inboxes) {
		this.inbox = inboxes.atLeastOnce("reminders", String.class, (due) -> System.out.println(due.message()));
	}

	void remind(String user, String text, Instant time) {
		this.inbox.schedule(user, text, time);
	}
	// end::timer[]

	// tag::all[]
	void remindAll(List<String> users, String text, Instant time) {
		this.inbox.scheduleAll(users.stream().map((user) -> new Inbox.Timer<>(user, text, time)).toList());
	}
	// end::all[]
	// tag::timer[]

}
// end::timer[]
