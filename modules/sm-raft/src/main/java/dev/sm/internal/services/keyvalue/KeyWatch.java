package dev.sm.internal.services.keyvalue;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchEvent;
import dev.sm.coordination.WatchListener;
import dev.sm.internal.services.http.Responses;
import org.jspecify.annotations.Nullable;

import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

/**
 * Sends the changes of keys to one HTTP client, as server-sent events. A {@code put} or
 * {@code delete} event reports one key. A change has its revision as the id.
 * {@code current} marks the end of the keys that existed at the start. {@code gap} ends
 * the stream if changes may be missing, as when the client reads too slowly.
 * <p>
 * Events are queued and written by another thread, so that a slow client cannot block the
 * store. Thread-safe.
 */
final class KeyWatch implements WatchListener {

	/** The maximum number of events that are queued for a client. */
	private static final int MAX_BACKLOG = 10_000;

	private final SseEmitter emitter = new SseEmitter(0L);

	private final ConcurrentLinkedQueue<Event> queue = new ConcurrentLinkedQueue<>();

	private final AtomicInteger backlog = new AtomicInteger();

	/**
	 * The requests to write that are not served yet. Only the one that raises it from 0
	 * starts a writer, so there is at most one, and events stay in order.
	 */
	private final AtomicInteger signals = new AtomicInteger();

	private final AtomicBoolean ended = new AtomicBoolean();

	private final Executor writers;

	private final Consumer<KeyWatch> onEnd;

	private volatile @Nullable Watch watch;

	KeyWatch(Executor writers, Consumer<KeyWatch> onEnd) {
		this.writers = writers;
		this.onEnd = onEnd;
		this.emitter.onCompletion(this::end);
		this.emitter.onError((failure) -> end());
	}

	SseEmitter emitter() {
		return this.emitter;
	}

	/**
	 * Sends the existing keys. Their events have no id, because a client that reconnected
	 * with one would never get the remaining keys that have lower revisions.
	 */
	void sendSnapshot(Snapshot present) {
		for (Entry entry : present.entries()) {
			this.queue.add(new Event("put", null, data(entry.key(), entry.revision(), entry)));
		}
		this.queue.add(new Event("current", present.revision(), Map.of("revision", present.revision())));
		scheduleWrite();
	}

	/** Takes over the store's watch, and closes it if the stream has ended already. */
	void attach(Watch storeWatch) {
		this.watch = storeWatch;
		if (this.ended.get()) {
			storeWatch.close();
		}
	}

	/**
	 * Sends an empty comment at each interval until the stream ends. A servlet container
	 * notices a closed connection only when it writes, so a watch of keys that do not
	 * change would never end.
	 */
	void sendHeartbeats(Duration interval) {
		CompletableFuture.delayedExecutor(interval.toNanos(), TimeUnit.NANOSECONDS, this.writers).execute(() -> {
			try {
				this.emitter.send(SseEmitter.event().comment(""));
				sendHeartbeats(interval);
			}
			catch (IOException | IllegalStateException ex) {
				// The client has disconnected, or the stream is complete.
				end();
			}
		});
	}

	@Override
	public void onEvents(List<WatchEvent> events, long revision) {
		if (this.backlog.addAndGet(events.size()) > MAX_BACKLOG) {
			onGap("the client is too slow");
			return;
		}
		for (WatchEvent event : events) {
			String name = (event.entry() != null) ? "put" : "delete";
			this.queue.add(new Event(name, event.revision(), data(event.key(), event.revision(), event.entry())));
		}
		scheduleWrite();
	}

	@Override
	public void onGap(String reason) {
		closeWatch();
		this.queue.add(new Event("gap", null, Map.of("reason", reason)));
		scheduleWrite();
	}

	private static Map<String, Object> data(String key, long revision, @Nullable Entry entry) {
		Map<String, Object> data = new LinkedHashMap<>();
		data.put("key", key.substring(KeySpace.VALUES.length() + 1));
		if (entry != null) {
			data.put(KeySpace.isText(entry.value()) ? "value" : "base64", KeySpace.text(entry.value()));
		}
		data.put("revision", revision);
		return data;
	}

	private void scheduleWrite() {
		if (!this.ended.get() && this.signals.getAndIncrement() == 0) {
			this.writers.execute(this::writeAll);
		}
	}

	private void writeAll() {
		int seen;
		do {
			seen = this.signals.get();
			try {
				write();
			}
			catch (IOException | IllegalStateException ex) {
				// The client has disconnected.
				end();
				return;
			}
		}
		while (this.signals.addAndGet(-seen) != 0);
	}

	private void write() throws IOException {
		for (Event event = this.queue.poll(); event != null; event = this.queue.poll()) {
			SseEmitter.SseEventBuilder message = Responses.event(event.name(), event.data());
			if (event.revision() != null) {
				message.id(event.revision().toString());
			}
			this.emitter.send(message);
			this.backlog.decrementAndGet();
			if (event.name().equals("gap")) {
				this.emitter.complete();
				end();
				return;
			}
		}
	}

	void end() {
		if (this.ended.compareAndSet(false, true)) {
			closeWatch();
			this.queue.clear();
			this.onEnd.accept(this);
		}
	}

	private void closeWatch() {
		Watch storeWatch = this.watch;
		if (storeWatch != null) {
			storeWatch.close();
		}
	}

	/**
	 * An event that waits to be sent.
	 *
	 * @param revision the id of the event, or {@code null} if it has none
	 */
	private record Event(String name, @Nullable Long revision, Map<String, Object> data) {

	}

}
