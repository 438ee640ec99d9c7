package dev.sm.internal.coordination.etcd;

import java.time.Duration;
import java.util.List;

import dev.sm.coordination.Keys;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchEvent;
import dev.sm.coordination.WatchListener;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.SynchronizationContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watch on etcd that survives lost connections. After each failure it starts a new watch
 * after the last reported change, until it is closed or finds a gap. A watch that jetcd
 * resumes would continue at the store's revision at its start, and skip changes that were
 * not reported by then.
 * <p>
 * Everything happens in one synchronization context. So the listener is called by one
 * thread at a time, even while an old stream ends and a new one starts.
 */
final class EtcdWatch implements Watch {

	private static final Logger logger = LoggerFactory.getLogger(EtcdWatch.class);

	private static final Duration RETRY_DELAY = Duration.ofMillis(250);

	private final SynchronizationContext serial;

	private final EtcdConnection connection;

	private final String prefix;

	private final WatchListener listener;

	private long position;

	/** The oldest revision at which etcd may still accept a watch. */
	private long oldestRevision = 1;

	private boolean refused;

	private volatile @Nullable EtcdWatchStream stream;

	private volatile boolean closed;

	EtcdWatch(EtcdConnection connection, String prefix, long afterRevision, WatchListener listener) {
		this.connection = connection;
		this.prefix = Keys.check(prefix);
		this.position = afterRevision;
		this.listener = listener;
		this.serial = new SynchronizationContext(
				(thread, ex) -> logger.error("Watch listener for '{}' failed and missed this event", prefix, ex));
	}

	void start() {
		this.connection.register(this);
		// not here: the calling thread must not call the listener
		this.connection.later(Duration.ZERO, () -> this.serial.execute(this::connect));
	}

	private void connect() {
		if (this.closed) {
			return;
		}
		Client client = this.connection.client();
		EtcdWatchStream next = new EtcdWatchStream(this, client);
		this.stream = next;
		next.begin(EtcdMessages.bytes(this.prefix), WatchOption.builder()
			.withRange(EtcdMessages.end(this.prefix))
			// Newer versions of etcd ignore the probes of a watch that starts at a
			// future revision. So it starts at one whose changes it will skip.
			.withRevision(Math.max(this.oldestRevision, this.position))
			.withCreateNotify(true)
			.withProgressNotify(true)
			// makes a member that has lost its leader end the watch instead of
			// going silent
			.withRequireLeader(true)
			.build());
		if (this.closed) {
			next.end();
		}
	}

	/** Starts a new stream on the current client. */
	void restart() {
		EtcdWatchStream old = this.stream;
		if (old != null) {
			run(old, () -> reconnect(old, Duration.ZERO));
		}
	}

	/**
	 * Checks that the member of this watch responds. A quiet prefix sends no events, so
	 * the watch alone would not notice a hanging member.
	 */
	void probe() {
		EtcdWatchStream present = this.stream;
		if (present != null && !present.probe()) {
			this.connection.replaceIfUnresponsive(present.client(), EtcdFailure.SILENT_WATCH);
			run(present, () -> reconnect(present, Duration.ZERO));
		}
	}

	/** Runs a task for a stream, unless that was replaced meanwhile. */
	void run(EtcdWatchStream source, Runnable task) {
		this.serial.execute(() -> {
			if (this.stream == source && !this.closed) {
				task.run();
			}
		});
	}

	private void reconnect(EtcdWatchStream old, Duration delay) {
		this.stream = null;
		old.end();
		this.connection.later(delay, () -> this.serial.execute(this::connect));
	}

	void onResponse(EtcdWatchStream source, WatchResponse response) {
		if (response.isCreatedNotify()) {
			this.refused = false;
			if (response.getHeader().getRevision() < this.position) {
				checkRevision(source);
			}
		}
		else if (!response.getEvents().isEmpty()) {
			changed(response.getEvents());
		}
	}

	private void changed(List<io.etcd.jetcd.watch.WatchEvent> changes) {
		List<io.etcd.jetcd.watch.WatchEvent> unseen = changes.stream()
			.filter((change) -> change.getKeyValue().getModRevision() > this.position)
			.toList();
		if (unseen.isEmpty()) {
			return;
		}
		this.position = unseen.get(unseen.size() - 1).getKeyValue().getModRevision();
		List<WatchEvent> events = EtcdMessages.events(this.prefix, unseen);
		if (!events.isEmpty()) {
			this.listener.onEvents(events, this.position);
		}
	}

	/**
	 * Handles a member whose revision is lower than one seen before. It may lag, or the
	 * store was cleared or restored: only a linearizable read can decide this.
	 */
	private void checkRevision(EtcdWatchStream source) {
		this.connection
			.send(new EtcdRequest<>("watch", true, null,
					(client) -> client.getKVClient().get(EtcdMessages.bytes(this.prefix))))
			.whenComplete((response, failure) -> run(source, () -> {
				if (failure != null) {
					reconnect(source, RETRY_DELAY);
				}
				else if (response.getHeader().getRevision() < this.position) {
					gap("the store is at revision " + response.getHeader().getRevision() + ", before " + this.position
							+ " that was seen: it was restored or wiped");
				}
			}));
	}

	void failed(EtcdWatchStream source, Throwable error) {
		EtcdFailure failure = EtcdFailure.of(error);
		if (error instanceof CompactedException compacted && compacted.getCompactedRevision() == this.position + 1) {
			// Only changes that were already reported are gone.
			this.oldestRevision = this.position + 1;
			reconnect(source, RETRY_DELAY);
		}
		else if (error instanceof CompactedException compacted) {
			gap("the changes after revision " + this.position + " were compacted up to "
					+ compacted.getCompactedRevision());
		}
		else if (failure.isMessageTooLarge()) {
			gap("the changes after revision " + this.position + " are too large for one message");
		}
		else {
			report(failure);
			reconnect(source, RETRY_DELAY);
		}
	}

	/**
	 * Logs a rejected watch, but not the first time: etcd may have lost the token, which
	 * the client then renews.
	 */
	private void report(EtcdFailure failure) {
		if (failure.isAccessRefused() && !this.refused) {
			this.refused = true;
		}
		else if (failure.isAccessRefused()) {
			logger.warn("etcd rejects the watch of '{}': {}", this.prefix, failure);
		}
		else {
			logger.debug("Lost the watch of '{}'. Reconnecting: {}", this.prefix, failure);
		}
	}

	private void gap(String reason) {
		close();
		this.listener.onGap(reason);
	}

	@Override
	public void close() {
		this.closed = true;
		this.connection.forget(this);
		EtcdWatchStream last = this.stream;
		if (last != null) {
			last.end();
		}
	}

}
