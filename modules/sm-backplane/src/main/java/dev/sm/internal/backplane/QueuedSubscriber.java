package dev.sm.internal.backplane;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

import dev.sm.internal.backplane.protocol.Broadcast;
import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.internal.concurrent.PooledThreads;
import dev.sm.internal.concurrent.ThrottledLogger;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Runs the callbacks of one subscription, one at a time, and has a thread only while
 * there is work. So a listener that is slow or throws holds up nothing else. Thread-safe.
 */
final class QueuedSubscriber implements Subscriber {

	/** Stands for a gap in the queue, whose handler must run after earlier messages. */
	private static final byte[] GAP = {};

	private static final long FIRST_RETRY_DELAY_NANOS = Duration.ofMillis(100).toNanos();

	private static final long MAX_RETRY_DELAY_NANOS = Duration.ofSeconds(5).toNanos();

	private final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(QueuedSubscriber.class),
			Duration.ofMinutes(1));

	private final String topic;

	private final Consumer<byte[]> listener;

	private final Runnable onGap;

	private final Gaps gaps;

	private final BackgroundScheduler scheduler;

	private final Deque<Broadcast> queue = new ArrayDeque<>();

	private long queuedBytes;

	/** What a thread is handling, or will retry; {@code null} while this is idle. */
	private @Nullable Broadcast current;

	private boolean paused = true;

	QueuedSubscriber(String topic, Consumer<byte[]> listener, Runnable onGap, Gaps gaps,
			BackgroundScheduler scheduler) {
		this.topic = topic;
		this.listener = listener;
		this.onGap = onGap;
		this.gaps = gaps;
		this.scheduler = scheduler;
	}

	@Override
	public synchronized void onMessage(Broadcast message) {
		if (this.queuedBytes + message.size() > Backplane.MAX_BUFFER_BYTES) {
			this.queue.clear();
			this.queuedBytes = 0;
			this.gaps.record(this.topic, "its listener is too slow");
			onGap();
		}
		add(message);
	}

	@Override
	@SuppressWarnings("ReferenceEquality")
	public synchronized void onGap() {
		if (this.queue.isEmpty() || this.queue.getLast().body() != GAP) {
			add(new Broadcast(0, this.topic, this.scheduler.nanoTime(), GAP));
		}
	}

	private void add(Broadcast entry) {
		this.queue.add(entry);
		this.queuedBytes += entry.size();
		startIfIdle();
	}

	/** While this is paused, messages wait in the queue. It is paused at first. */
	synchronized void setPaused(boolean paused) {
		this.paused = paused;
		startIfIdle();
	}

	private void startIfIdle() {
		Broadcast first = (this.current == null) ? takeNext() : null;
		if (first != null) {
			this.scheduler.execute(() -> drain(first, 0));
		}
	}

	private synchronized @Nullable Broadcast takeNext() {
		this.current = this.paused ? null : this.queue.poll();
		this.queuedBytes -= (this.current != null) ? this.current.size() : 0;
		return this.current;
	}

	@SuppressWarnings("ReferenceEquality")
	private void drain(Broadcast first, int retries) {
		for (Broadcast entry = first; entry != null; entry = takeNext()) {
			if (entry.body() != GAP) {
				callListener(entry);
			}
			else if (!callGapHandler()) {
				Broadcast gap = entry;
				this.scheduler.later(ExponentialBackoff.delay(FIRST_RETRY_DELAY_NANOS, MAX_RETRY_DELAY_NANOS, retries),
						() -> this.scheduler.execute(() -> drain(gap, retries + 1)));
				return;
			}
			PooledThreads.clear();
		}
	}

	private void callListener(Broadcast message) {
		try {
			this.listener.accept(message.body());
		}
		catch (Throwable ex) {
			this.logger.failed("The listener of the topic '" + this.topic + "'", ex);
			this.gaps.record(this.topic, "its listener has failed");
			onGap();
		}
	}

	private boolean callGapHandler() {
		try {
			this.onGap.run();
			return true;
		}
		catch (Throwable ex) {
			this.logger.failed("The gap handler of the topic '" + this.topic + "'", ex);
			return false;
		}
	}

	String topic() {
		return this.topic;
	}

	/** Returns the age of the message or gap that is being handled, or zero. */
	synchronized Duration lag() {
		return Duration
			.ofNanos((this.current != null) ? this.scheduler.nanoTime() - this.current.publishedAtNanos() : 0);
	}

}
