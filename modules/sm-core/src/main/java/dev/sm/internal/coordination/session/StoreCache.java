package dev.sm.internal.coordination.session;

import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchEvent;
import dev.sm.coordination.WatchListener;
import dev.sm.internal.concurrent.Futures;
import org.jspecify.annotations.Nullable;

/**
 * Cache of all keys below a prefix of the coordination store, kept up to date by a single
 * watch. So a later read of one key is never older than an earlier read of another. Runs
 * on a single event loop.
 */
public final class StoreCache {

	private final CoordinationStore store;

	private final String prefix;

	private final Executor loop;

	private final Consumer<Runnable> later;

	private final Consumer<StoreCache> changed;

	private final TreeMap<String, Entry> entries = new TreeMap<>();

	private long revision;

	private int generation;

	private boolean stopped;

	private @Nullable Watch watch;

	/**
	 * Creates an empty cache, which the first {@link #read()} fills.
	 * @param later runs a task on the loop after a pause, to read again after a failure
	 * @param changed called on the loop after each change
	 */
	public StoreCache(CoordinationStore store, String prefix, Executor loop, Consumer<Runnable> later,
			Consumer<StoreCache> changed) {
		this.store = store;
		this.prefix = prefix;
		this.loop = loop;
		this.later = later;
		this.changed = changed;
	}

	/** Reads all keys and watches them; also used to start again. */
	public void read() {
		if (this.stopped) {
			return;
		}
		closeWatch();
		this.generation++;
		int readGeneration = this.generation;
		Futures.send(() -> this.store.list(this.prefix)).whenComplete((snapshot, failure) -> this.loop.execute(() -> {
			if (readGeneration != this.generation || this.stopped) {
				return;
			}
			if (failure != null) {
				this.later.accept(() -> {
					if (readGeneration == this.generation) {
						read();
					}
				});
				return;
			}
			take(snapshot, readGeneration);
		}));
	}

	private void take(Snapshot snapshot, int readGeneration) {
		this.entries.clear();
		snapshot.entries().forEach((entry) -> this.entries.put(entry.key(), entry));
		this.revision = snapshot.revision();
		this.watch = this.store.watch(this.prefix, snapshot.revision(), new WatchListener() {

			@Override
			public void onEvents(List<WatchEvent> events, long revision) {
				StoreCache.this.loop.execute(() -> apply(events, revision, readGeneration));
			}

			@Override
			public void onGap(String reason) {
				StoreCache.this.loop.execute(() -> {
					if (readGeneration == StoreCache.this.generation) {
						read();
					}
				});
			}

		});
		this.changed.accept(this);
	}

	private void apply(List<WatchEvent> events, long revision, int readGeneration) {
		if (readGeneration != this.generation || this.stopped) {
			return;
		}
		for (WatchEvent event : events) {
			Entry entry = event.entry();
			if (entry != null) {
				this.entries.put(event.key(), entry);
			}
			else {
				this.entries.remove(event.key());
			}
		}
		this.revision = Math.max(this.revision, revision);
		if (!events.isEmpty()) {
			this.changed.accept(this);
		}
	}

	public @Nullable Entry get(String key) {
		return this.entries.get(key);
	}

	/** Returns the entries below a path, in the order of their keys. */
	public Iterable<Entry> below(String path) {
		// '0' is the character after '/'
		return this.entries.subMap(path + "/", path + "0").values();
	}

	/** Returns the revision up to which all changes are known. */
	public long revision() {
		return this.revision;
	}

	/** Ends the watch; the cached keys stay. */
	public void stop() {
		this.stopped = true;
		closeWatch();
	}

	private void closeWatch() {
		if (this.watch != null) {
			this.watch.close();
			this.watch = null;
		}
	}

}
