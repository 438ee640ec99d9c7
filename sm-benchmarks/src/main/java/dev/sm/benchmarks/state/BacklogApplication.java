package dev.sm.benchmarks.state;

import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;

import dev.sm.call.ShardKey;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;

/** An application with five inboxes, of which a case of the benchmark keeps one busy. */
@EnableAutoConfiguration
@Import(BacklogApplication.WithSm.class)
class BacklogApplication {

	/** Chooses an inbox by the kind of its listener. */
	enum Kind {

		AT_LEAST_ONCE, TRANSACTIONAL, BATCHED

	}

	/** What all inboxes do with their deliveries. */
	interface Listener {

		/** Handles some messages or timers, which are all for one key. */
		void handle(String key, int count);

	}

	static class WithSm {

		private final KeyedState<Long> counters;

		private final Inbox<Long> atLeastOnce;

		private final Inbox<Long> transactional;

		private final Inbox<Long> batched;

		WithSm(KeyedStates states, Inboxes inboxes, Listener listener) {
			this.counters = states.durable("counters", Long.class);
			this.atLeastOnce = inboxes.atLeastOnce("mails", Long.class, (one) -> listener.handle(one.key(), 1));
			this.transactional = inboxes.transactional("orders", Long.class, (one) -> listener.handle(one.key(), 1));
			this.batched = inboxes.batched("holds", Long.class, (all) -> listener.handle(all.get(0).key(), all.size()));
			for (String idle : List.of("hooks", "reminders")) {
				inboxes.atLeastOnce(idle, Long.class, (one) -> listener.handle(one.key(), 1));
			}
		}

		void add(@ShardKey String key, long amount) {
			this.counters.update(key, (n) -> (n != null) ? n + amount : amount);
		}

		/** Sends one message to each of some keys. */
		void send(@ShardKey String sender, Kind kind, int keys) {
			inOneChange(sender, () -> IntStream.range(0, keys).forEach((n) -> inbox(kind).send("key-" + n, 0L)));
		}

		void setDueTimers(@ShardKey String sender, Kind kind, List<String> keys, int each) {
			inOneChange(sender, () -> {
				Instant due = Instant.now().minusSeconds(100);
				for (int n = 0; n < keys.size() * each; n++) {
					inbox(kind).schedule(keys.get(n / each), "timer-" + n, 0L, due.plusMillis(n));
				}
			});
		}

		/**
		 * The messages that one change sends are committed together, with many rows in
		 * each statement.
		 */
		private void inOneChange(String key, Runnable send) {
			this.counters.invoke(key, (entry) -> {
				send.run();
				return true;
			});
		}

		private Inbox<Long> inbox(Kind kind) {
			return switch (kind) {
				case AT_LEAST_ONCE -> this.atLeastOnce;
				case TRANSACTIONAL -> this.transactional;
				case BATCHED -> this.batched;
			};
		}

	}

}
