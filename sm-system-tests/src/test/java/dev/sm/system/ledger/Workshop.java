package dev.sm.system.ledger;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicReference;

import dev.sm.call.ShardKey;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedObjects;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.system.launcher.Waits;
import dev.sm.system.ledger.Notebook.Notes;

import org.springframework.context.annotation.Import;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/**
 * The part of the application that {@link Operators} repair: notebooks, and an inbox of
 * chores. Accounts cannot serve for that, because their checks need values that only
 * grow.
 */
@RestController
@Import(Workshop.Notebooks.class)
class Workshop {

	private final Notebooks notebooks;

	private final Inbox<Task> chores;

	Workshop(Notebooks notebooks, Inboxes inboxes, JdbcTemplate jdbc) {
		this.notebooks = notebooks;
		this.chores = inboxes.transactional("chores", Task.class, (delivery) -> {
			Task task = delivery.message();
			Assert.state(task.step() != Step.SEND_POISON, "status 404");
			Assert.state(task.step() != Step.SEND_FLAKY || delivery.attempt() > 2, "status 503");
			jdbc.update("insert into chore (id) values (?)", task.id());
			// stands for work, so that a cancel often meets a running listener
			Waits.sleep(20);
		});
	}

	@PostMapping("/workshop")
	void serve(@RequestBody Task task) {
		switch (task.step()) {
			case APPEND -> this.notebooks.append(task.key(), task.id());
			case CANCEL -> this.chores.schedule(task.key(), task, Instant.now().plusMillis(20));
			default -> this.chores.send(task.key(), task);
		}
	}

	/** Without this, Spring MVC answers 200 if the database's connection was reset. */
	@ExceptionHandler(RuntimeException.class)
	@ResponseStatus(HttpStatus.SERVICE_UNAVAILABLE)
	void failed() {
	}

	/** Asks for the application's part of a step. */
	record Task(Step step, String key, int id) {
	}

	static class Notebooks {

		private final KeyedState<Notes> durable;

		private final KeyedState<Notes> writeBehind;

		private final KeyedObjects<AtomicReference<Notes>> copies;

		Notebooks(KeyedStates states) {
			this.durable = states.durable(Notebook.DURABLE.state(), Notes.class);
			this.writeBehind = states.writeBehind(Notebook.WRITE_BEHIND.state(), Notes.class);
			this.copies = states.live("copies", (key) -> new AtomicReference<>(Notes.orEmpty(stateOf(key).get(key))),
					Duration.ofDays(1));
		}

		void append(@ShardKey String key, int id) {
			if (!Notebook.valueOf(key).isCopied()) {
				stateOf(key).update(key, (old) -> Notes.orEmpty(old).with(id));
				return;
			}
			this.copies.invoke(key, (copy) -> {
				Notes next = copy.get().with(id);
				// stands for work, so that a repair often meets a running action
				Waits.sleep(10);
				return copy.getAndSet(stateOf(key).update(key, (ignored) -> next));
			});
		}

		private KeyedState<Notes> stateOf(String key) {
			return Notebook.valueOf(key).isDurable() ? this.durable : this.writeBehind;
		}

	}

}
