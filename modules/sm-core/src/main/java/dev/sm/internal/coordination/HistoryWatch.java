package dev.sm.internal.coordination;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.coordination.Keys;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchEvent;
import dev.sm.coordination.WatchListener;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watch for stores that keep the latest changes in this process; it fetches new ones each
 * time it is woken. So a slow listener uses no memory: it falls behind, and gets a gap
 * when the history no longer has its position. Thread-safe.
 */
public final class HistoryWatch implements Watch {

	private static final Logger logger = LoggerFactory.getLogger(HistoryWatch.class);

	private final Source source;

	private final Executor deliveries;

	private final String prefix;

	private final WatchListener listener;

	private final AtomicInteger signals = new AtomicInteger();

	/** Written by one delivery at a time. */
	private volatile long position;

	private volatile boolean closed;

	private volatile boolean lost;

	/**
	 * Creates a watch, which does nothing until it is woken.
	 * @param deliveries has threads that may block on a listener, until the store is
	 * closed
	 * @param prefix the prefix of the keys, without trailing slash
	 * @param afterRevision the revision after which the watch starts
	 * @param listener receives the changes, from one thread at a time
	 */
	public HistoryWatch(Source source, Executor deliveries, String prefix, long afterRevision, WatchListener listener) {
		this.source = source;
		this.deliveries = deliveries;
		this.prefix = Keys.check(prefix);
		this.position = afterRevision;
		this.listener = listener;
	}

	/**
	 * Signals that there may be new changes. Returns immediately, without calling the
	 * listener on this thread.
	 */
	public void signal() {
		if (!this.closed && this.signals.getAndIncrement() == 0) {
			try {
				this.deliveries.execute(this::deliverAll);
			}
			catch (RejectedExecutionException ex) {
				logger.debug("A watch ends with {}", this.source, ex);
			}
		}
	}

	/** Reports that later changes are lost: the listener gets a gap. */
	public void lose() {
		this.lost = true;
		signal();
	}

	private void deliverAll() {
		int seen;
		do {
			seen = this.signals.get();
			try {
				deliver();
			}
			catch (RuntimeException ex) {
				logger.error("Watch listener for '{}' failed and missed this event", this.prefix, ex);
			}
		}
		while (this.signals.addAndGet(-seen) != 0);
	}

	private void deliver() {
		if (this.closed) {
			return;
		}
		List<Change> changes = this.lost ? null : this.source.changesAfter(this.position);
		if (changes == null) {
			close();
			this.listener
				.onGap(this.source + " no longer has, or never had, the changes after revision " + this.position);
			return;
		}
		if (changes.isEmpty()) {
			return;
		}
		this.position = changes.get(changes.size() - 1).revision();
		List<WatchEvent> events = changes.stream().flatMap((change) -> change.below(this.prefix).stream()).toList();
		if (!events.isEmpty() && !this.closed) {
			this.listener.onEvents(events, this.position);
		}
	}

	/**
	 * Returns the position of this watch.
	 * @return the revision of the last change that it fetched, or its start
	 */
	public long position() {
		return this.position;
	}

	public boolean isClosed() {
		return this.closed;
	}

	@Override
	public void close() {
		this.closed = true;
		this.source.forget(this);
	}

	/** Source of the changes; its {@code toString} is its name in messages. */
	public interface Source {

		/**
		 * Returns the changes after a revision.
		 * @return the changes in order, or {@code null} if some of them were discarded or
		 * the store never had the revision
		 */
		@Nullable List<Change> changesAfter(long revision);

		/** Stops signalling a watch. */
		void forget(HistoryWatch watch);

	}

}
