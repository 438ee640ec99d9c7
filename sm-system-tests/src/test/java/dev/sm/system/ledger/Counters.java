package dev.sm.system.ledger;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

import dev.sm.call.ShardKey;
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
import org.springframework.core.task.SimpleAsyncTaskExecutor;

/**
 * Keeps each instance updating more of its own keys at the same moment than it has
 * connections, so that those updates share statements.
 * <p>
 * No other process writes the same keys. The check of a row's version would otherwise
 * stop a former owner's late write, and hide a missing check of the epoch.
 */
@Import(Counters.Waves.class)
class Counters {

	private static final int THREADS = 16;

	private static final int WAVE_MILLIS = 500;

	private final KeyedState<Counter> counters;

	private final Journal journal;

	/** The last update of each key that has returned in this process. */
	private final Map<String, Confirmation> confirmed = new ConcurrentHashMap<>();

	Counters(KeyedStates states, Journal journal) {
		this.counters = states.durable("counters", Counter.class);
		this.journal = journal;
	}

	void increment(@ShardKey String key, @Nullable Shard shard) {
		long begin = Journal.now();
		Counter stored = this.counters.update(key, (previous) -> {
			long count = (previous != null) ? previous.count() : 0;
			Confirmation last = this.confirmed.get(key);
			if (last != null && count < last.count()) {
				this.journal.add(new Setback(last.begin(), Journal.now(), key, last.count(), count));
			}
			// All changes end together, so that their writes meet.
			awaitWave();
			return new Counter(count + 1, shard.id(), shard.epoch());
		});
		this.confirmed.put(key, new Confirmation(begin, stored.count()));
	}

	private static void awaitWave() {
		Waits.sleep(WAVE_MILLIS - System.currentTimeMillis() % WAVE_MILLIS);
	}

	/**
	 * The threads that update the counters from the end of the startup until the stop.
	 */
	static class Waves implements AutoCloseable {

		private final Counters counters;

		private final ShardRouter router;

		private volatile boolean closed;

		Waves(Counters counters, ShardRouter router) {
			this.counters = counters;
			this.router = router;
		}

		@EventListener(ApplicationReadyEvent.class)
		void start() {
			SimpleAsyncTaskExecutor threads = new SimpleAsyncTaskExecutor("counter-");
			threads.setDaemon(true);
			IntStream.range(0, THREADS).forEach((thread) -> threads.execute(() -> work(thread)));
		}

		private void work(int thread) {
			String prefix = "counter-" + ProcessHandle.current().pid() + "-" + thread + "-";
			while (!this.closed) {
				try {
					IntStream.range(0, 20)
						.mapToObj((number) -> prefix + number)
						.filter(this.router::isOwner)
						.findFirst()
						.ifPresentOrElse((key) -> this.counters.increment(key, null), Counters::awaitWave);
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

	/** A stored value, with the ownership under which it was written. */
	record Counter(long count, String shard, long epoch) {
	}

	private record Confirmation(long begin, long count) {
	}

}
