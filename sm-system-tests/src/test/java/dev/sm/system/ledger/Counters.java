package dev.sm.system.ledger;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.IntStream;

import dev.sm.call.ShardKey;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.Shard;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.system.launcher.Waits;
import dev.sm.system.ledger.Event.Setback;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.core.task.SimpleAsyncTaskExecutor;

/**
 * Keeps each instance writing more of its own keys at the same moment than it has
 * connections, so that those writes form groups. The waves insert, update and delete the
 * keys in turn, and some of their writes have an {@link Extra}.
 * <p>
 * No other process writes the same keys. The check of a row's version would otherwise
 * stop a former owner's late write, and hide a missing check of the epoch.
 */
@Import(Counters.Waves.class)
class Counters {

	static final String INBOX = "counters";

	private static final int THREADS = 16;

	/**
	 * The extras of the first threads. The other ten have none, and are still more than
	 * the eight statements that sm runs concurrently. So they form a group also on MySQL,
	 * which keeps them apart from the writes with extras.
	 */
	private static final List<Extra> EXTRAS = List.of(Extra.REQUEST_ID, Extra.MESSAGE, Extra.TIMER, Extra.REQUEST_ID,
			Extra.MESSAGE, Extra.TIMER);

	private static final int WAVE_MILLIS = 500;

	private static final String OWN_PREFIX = "counter-" + ProcessHandle.current().pid() + "-";

	private final KeyedState<Counter> counters;

	private final Inbox<Long> inbox;

	private final Journal journal;

	/** The last write of each key that has returned in this process. */
	private final Map<String, Confirmation> confirmed = new ConcurrentHashMap<>();

	/**
	 * The count of each key's last delete, whether or not it has committed. A key without
	 * a value continues from this count.
	 */
	private final Map<String, Long> deleted = new ConcurrentHashMap<>();

	Counters(KeyedStates states, Inboxes inboxes, Journal journal) {
		this.counters = states.durable("counters", Counter.class);
		this.inbox = inboxes.atLeastOnce(INBOX, Long.class, (delivery) -> {
		});
		this.journal = journal;
	}

	void increment(@ShardKey String key, Extra extra, boolean delete, @Nullable Shard shard) {
		if (!key.startsWith(OWN_PREFIX)) {
			// The call has followed its shard to this process, which does not know the
			// key's deletes.
			awaitWave();
			return;
		}
		long begin = Journal.now();
		Function<Map.Entry<String, Counter>, Long> change = (entry) -> {
			Counter previous = entry.getValue();
			long count = checkedCount(key, previous) + 1;
			// All changes end together, so that their writes meet.
			awaitWave();
			// A trigger takes the epoch of a delete from the deleted value.
			if (delete && previous != null && previous.wasWrittenUnder(shard)) {
				this.deleted.put(key, count);
				entry.setValue(null);
			}
			else {
				entry.setValue(new Counter(count, shard.id(), shard.epoch(), extra));
			}
			if (extra == Extra.MESSAGE) {
				this.inbox.send(key, count);
			}
			if (extra == Extra.TIMER) {
				this.inbox.schedule(key, count, Instant.now().plus(Duration.ofDays(1)));
			}
			return count;
		};
		long stored = (extra == Extra.REQUEST_ID)
				? this.counters.invokeOnce(key, UUID.randomUUID().toString(), "increment", Long.class, change)
				: this.counters.invoke(key, change);
		this.confirmed.put(key, new Confirmation(begin, stored));
	}

	/** Returns the count of a key, and records if it is lower than a confirmed one. */
	private long checkedCount(String key, @Nullable Counter value) {
		long count = (value != null) ? value.count() : this.deleted.getOrDefault(key, 0L);
		Confirmation last = this.confirmed.get(key);
		if (last != null && count < last.count()) {
			this.journal.add(new Setback(last.begin(), Journal.now(), key, last.count(), count));
		}
		return count;
	}

	private static void awaitWave() {
		Waits.sleep(WAVE_MILLIS - System.currentTimeMillis() % WAVE_MILLIS);
	}

	/**
	 * The threads that write the counters from the end of the startup until the stop.
	 */
	static class Waves implements AutoCloseable {

		private final Counters counters;

		private final ShardRouter router;

		/** An earlier sm may share no other writes. */
		private final boolean onlyUpdates;

		private volatile boolean closed;

		Waves(Counters counters, ShardRouter router, Environment environment) {
			this.counters = counters;
			this.router = router;
			this.onlyUpdates = environment.matchesProfiles("upgrade");
		}

		@EventListener(ApplicationReadyEvent.class)
		void start() {
			SimpleAsyncTaskExecutor threads = new SimpleAsyncTaskExecutor("counter-");
			threads.setDaemon(true);
			IntStream.range(0, THREADS).forEach((thread) -> threads.execute(() -> work(thread)));
		}

		private void work(int thread) {
			String prefix = OWN_PREFIX + thread + "-";
			Extra extra = (this.onlyUpdates || thread >= EXTRAS.size()) ? Extra.NONE : EXTRAS.get(thread);
			while (!this.closed) {
				boolean delete = !this.onlyUpdates && System.currentTimeMillis() / WAVE_MILLIS % 3 == 0;
				try {
					IntStream.range(0, 20)
						.mapToObj((number) -> prefix + number)
						.filter(this.router::isOwner)
						.findFirst()
						.ifPresentOrElse((key) -> this.counters.increment(key, extra, delete, null),
								Counters::awaitWave);
				}
				catch (RuntimeException ex) {
					awaitWave();
				}
			}
		}

		@Override
		public void close() {
			this.closed = true;
		}

	}

	/** What a write commits together with its row. */
	enum Extra {

		NONE, REQUEST_ID, MESSAGE, TIMER

	}

	/**
	 * A stored value, with the ownership under which it was written. All writes of a key
	 * have the same extra.
	 */
	record Counter(long count, String shard, long epoch, Extra extra) {

		boolean wasWrittenUnder(Shard ownership) {
			return this.shard.equals(ownership.id()) && this.epoch == ownership.epoch();
		}

	}

	private record Confirmation(long begin, long count) {
	}

}
