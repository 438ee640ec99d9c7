package dev.sm.internal.call;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.internal.call.Reply.Outcome;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.Permits.Permit;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import tools.jackson.databind.json.JsonMapper;

/**
 * The owner's end of streams. A call of a method that returns a {@code Flux} only opens a
 * stream. Then the caller says how many elements it wants ({@link #DEMAND}), and fetches
 * the signals of all its streams with one long poll ({@link #POLL}). So a stream needs
 * neither a thread nor a connection of its own, and no more is buffered than was asked
 * for. Thread-safe.
 */
final class StreamServer {

	static final String DEMAND = "demand";

	static final String POLL = "poll";

	/** The demand that ends a stream. */
	static final long CANCEL = -1;

	private static final Duration POLL_DURATION = Duration.ofSeconds(1);

	/** A caller that is silent for this long has gone, and its streams are cancelled. */
	private static final Duration SILENCE = Duration.ofSeconds(15);

	private static final int MAX_BATCH = 1000;

	private final ExceptionCodec exceptions;

	private final Map<String, Stream> streams = new ConcurrentHashMap<>();

	private final Map<String, Outbox> outboxes = new ConcurrentHashMap<>();

	/**
	 * The shards whose loss is awaited, so that each has one callback for all its
	 * streams.
	 */
	private final Set<ManagedShard> followed = ConcurrentHashMap.newKeySet();

	private final Executor threads;

	StreamServer(ExceptionCodec exceptions, Executor threads) {
		this.exceptions = exceptions;
		this.threads = threads;
	}

	/**
	 * Keeps a source until its first demand, and returns the id of the stream.
	 * @param permit the stream ends once it is no longer valid
	 */
	String open(Flux<byte[]> source, Permit permit) {
		Stream stream = new Stream(source, permit);
		this.streams.put(stream.id, stream);
		ManagedShard shard = ManagedShard.of(permit.shard());
		if (this.followed.add(shard)) {
			// on another thread, because the end of a stream runs the application's code
			shard.lost().thenRunAsync(() -> endStreams(shard), this.threads);
		}
		return stream.id;
	}

	private void endStreams(ManagedShard lost) {
		this.followed.remove(lost);
		for (Stream stream : this.streams.values()) {
			if (stream.permit.shard().equals(lost)) {
				stream.end(shardHasLeft(stream.id));
			}
		}
	}

	Reply demand(Request request) {
		Demand demand = JsonMapper.shared().readValue(request.body(), Demand.class);
		Outbox outbox = outbox(demand.channel());
		demand.elements().forEach((id, elements) -> {
			Stream stream = this.streams.get(id);
			if (stream == null || !stream.demand(outbox, elements)) {
				// the caller ignores this if it has cancelled, or has got a last signal
				outbox.signals.add(shardHasLeft(id));
			}
		});
		return Reply.of(Outcome.RETURNED, "");
	}

	Reply poll(Request request) {
		Poll poll = JsonMapper.shared().readValue(request.body(), Poll.class);
		Outbox outbox = outbox(poll.channel());
		if (!outbox.beginPoll(poll.number(), System.nanoTime())) {
			return Reply.of(Outcome.REFUSED, "its caller was silent for too long");
		}
		List<Signal> signals = new ArrayList<>();
		try {
			Signal first = outbox.signals.poll(POLL_DURATION.toNanos(), TimeUnit.NANOSECONDS);
			if (first != null) {
				signals.add(first);
				outbox.signals.drainTo(signals, MAX_BATCH);
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		return new Reply(Outcome.RETURNED, JsonMapper.shared().writeValueAsBytes(signals));
	}

	private Outbox outbox(String channel) {
		return this.outboxes.computeIfAbsent(channel, (same) -> new Outbox(System.nanoTime()));
	}

	/** Ends the streams whose caller has gone. */
	void tick(long now) {
		// a loop, because a lambda would load Stream and so Reactor, which may be missing
		for (Stream stream : this.streams.values()) {
			stream.check(now);
		}
		this.outboxes.values().removeIf((outbox) -> now - outbox.polledAt > SILENCE.toNanos());
	}

	private Signal shardHasLeft(String stream) {
		return new Signal(stream, Signal.Type.ERROR, this.exceptions.write(new OwnerUnavailableException(
				"The stream has ended, because its shard has left the owner. Subscribe again to reach the next one")));
	}

	/**
	 * How many more elements a caller wants of some streams.
	 *
	 * @param channel the caller's name for all its streams from this owner
	 */
	record Demand(String channel, Map<String, Long> elements) {
	}

	/**
	 * Request for the signals of a channel.
	 *
	 * @param number counts from 0, so that an owner notices if it has dropped the channel
	 */
	record Poll(String channel, long number) {
	}

	/** The signals that one channel has not fetched yet. */
	private static final class Outbox {

		private final BlockingQueue<Signal> signals = new LinkedBlockingQueue<>();

		private volatile long polledAt;

		private long polls;

		Outbox(long now) {
			this.polledAt = now;
		}

		synchronized boolean beginPoll(long number, long now) {
			this.polledAt = now;
			return number == this.polls++;
		}

	}

	private final class Stream extends BaseSubscriber<byte[]> {

		private final String id = UUID.randomUUID().toString();

		private final long openedAt = System.nanoTime();

		private final Flux<byte[]> source;

		private final Permit permit;

		/** {@code null} before the first demand. */
		private @Nullable Outbox outbox;

		Stream(Flux<byte[]> source, Permit permit) {
			this.source = source;
			this.permit = permit;
		}

		/**
		 * Returns whether the stream is still open, or has yet to send its last signal.
		 */
		synchronized boolean demand(Outbox outbox, long elements) {
			if (elements == CANCEL) {
				end(null);
			}
			else if (!isDisposed()) {
				if (this.outbox == null) {
					this.outbox = outbox;
					this.source.subscribe(this);
				}
				request(elements);
			}
			return StreamServer.this.streams.containsKey(this.id);
		}

		synchronized void check(long now) {
			long heardAt = (this.outbox != null) ? this.outbox.polledAt : this.openedAt;
			if (now - heardAt > SILENCE.toNanos()) {
				end(shardHasLeft(this.id));
			}
		}

		@Override
		protected void hookOnSubscribe(Subscription subscription) {
			// only the caller asks for elements
		}

		@Override
		protected void hookOnNext(byte[] element) {
			send(new Signal(this.id, Signal.Type.NEXT, element));
		}

		@Override
		protected void hookOnError(Throwable failure) {
			send(new Signal(this.id, Signal.Type.ERROR, StreamServer.this.exceptions.write(failure)));
		}

		@Override
		protected void hookOnComplete() {
			send(new Signal(this.id, Signal.Type.COMPLETE, new byte[0]));
		}

		private synchronized void send(Signal signal) {
			if (signal.type() == Signal.Type.NEXT && this.permit.isValid()) {
				Objects.requireNonNull(this.outbox).signals.add(signal);
			}
			else {
				// a source that the handler's drop completes must not end the retries
				end(this.permit.isValid() ? signal : shardHasLeft(this.id));
			}
		}

		private synchronized void end(@Nullable Signal last) {
			if (StreamServer.this.streams.containsKey(this.id) && this.outbox != null && last != null) {
				this.outbox.signals.add(last);
			}
			// only now, because a demand that misses the stream sends a last signal too
			StreamServer.this.streams.remove(this.id);
			dispose();
		}

	}

}
