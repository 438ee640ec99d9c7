package dev.sm.internal.call;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.internal.jdbc.Batches;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Reply.Outcome;
import dev.sm.internal.peer.Request;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;
import tools.jackson.databind.json.JsonMapper;

/**
 * The owner's side of streams, which carry the {@code Flux} of a keyed method. The call
 * of such a method only opens a stream. Then the caller says how many elements it wants
 * ({@link #DEMAND}), and fetches the signals of all its streams with one long poll
 * ({@link #POLL}). So a stream needs neither a thread nor a connection of its own, and no
 * more is buffered than was asked for. Thread-safe.
 */
final class StreamServer {

	/** The target of a request whose body is a {@link Demand}. */
	static final String DEMAND = "demand";

	/** The target of a request whose body is a {@link Poll}. */
	static final String POLL = "poll";

	/** Sent instead of a number of elements to cancel a stream. */
	static final long CANCEL = -1;

	/** How long a poll waits for a signal before it returns none. */
	private static final Duration LONG_POLL_TIMEOUT = Duration.ofSeconds(1);

	/** A caller that does not poll for this long has gone, and its streams end. */
	private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(15);

	private static final int MAX_SIGNALS_PER_POLL = 1000;

	private final ExceptionCodec exceptions;

	private final Map<String, Stream> streams = new ConcurrentHashMap<>();

	/** The outbox of each channel, which is all streams of one caller, by its id. */
	private final Map<String, Outbox> outboxes = new ConcurrentHashMap<>();

	StreamServer(ExceptionCodec exceptions) {
		this.exceptions = exceptions;
	}

	/**
	 * Keeps a source until its first demand, and returns the id of the stream. The stream
	 * ends when its call is cut off, and closes that call at its end.
	 */
	String open(Flux<byte[]> source, OpenCall call) {
		Stream stream = new Stream(source, call);
		this.streams.put(stream.id, stream);
		stream.endWhenCutOff();
		return stream.id;
	}

	Reply demand(Request request) {
		Demand demand = JsonMapper.shared().readValue(request.body(), Demand.class);
		Outbox outbox = getOrCreateOutbox(demand.channel());
		demand.elements().forEach((id, elements) -> {
			Stream stream = this.streams.get(id);
			if (stream == null || !stream.demand(outbox, elements)) {
				// The stream has ended, so make sure that its subscriber hears of it. A
				// caller that has cancelled it, or got its last signal, ignores this.
				outbox.signals.add(shardLeftError(id));
			}
		});
		return Reply.of(Outcome.RETURNED, "");
	}

	Reply poll(Request request) {
		Poll poll = JsonMapper.shared().readValue(request.body(), Poll.class);
		Outbox outbox = getOrCreateOutbox(poll.channel());
		if (!outbox.beginPoll(poll.number(), System.nanoTime())) {
			return Reply.of(Outcome.REFUSED, "its caller was silent for too long");
		}
		List<Signal> signals = new ArrayList<>();
		try {
			Signal first = outbox.signals.poll(LONG_POLL_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
			if (first != null) {
				signals.add(first);
				List<Signal> waiting = new ArrayList<>(signals);
				outbox.signals.stream().limit(MAX_SIGNALS_PER_POLL).forEach(waiting::add);
				int count = Batches.first(waiting, waiting.size(), Batches.MAX_BYTES, (each) -> each.body().length)
					.size();
				outbox.signals.drainTo(signals, count - 1);
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		return new Reply(Outcome.RETURNED, JsonMapper.shared().writeValueAsBytes(signals));
	}

	private Outbox getOrCreateOutbox(String channel) {
		return this.outboxes.computeIfAbsent(channel, (same) -> new Outbox(System.nanoTime()));
	}

	/** Ends the streams whose permit is invalid, or whose caller has gone. */
	void tick(long nowNanos) {
		// Keep this a loop. A lambda would load the class Stream, and with it Reactor,
		// which may not be on the class path.
		for (Stream stream : this.streams.values()) {
			stream.endIfInvalidOrIdle(nowNanos);
		}
		this.outboxes.values().removeIf((outbox) -> nowNanos - outbox.polledAtNanos > IDLE_TIMEOUT.toNanos());
	}

	private Signal shardLeftError(String stream) {
		return new Signal(stream, Signal.Type.ERROR, this.exceptions.write(shardLeft()));
	}

	static OwnerUnavailableException shardLeft() {
		return new OwnerUnavailableException("The stream has ended, because its shard has left the owner, its key's "
				+ "live object was closed, or an element was rolled back. Subscribe again");
	}

	/**
	 * How many more elements a caller wants of some streams.
	 *
	 * @param channel the id that the caller has chosen for all its streams from this
	 * owner
	 * @param elements the number, or {@link #CANCEL}, by the id of the stream
	 */
	record Demand(String channel, Map<String, Long> elements) {
	}

	/**
	 * Request for the signals of a channel.
	 *
	 * @param number counts the channel's polls from 0. If the owner expects another
	 * number, it has discarded the channel's signals as idle, and refuses the poll.
	 */
	record Poll(String channel, long number) {
	}

	/** The signals that one channel has not fetched yet. */
	private static final class Outbox {

		private final BlockingQueue<Signal> signals = new LinkedBlockingQueue<>();

		private volatile long polledAtNanos;

		private long nextPollNumber;

		Outbox(long nowNanos) {
			this.polledAtNanos = nowNanos;
		}

		/** Records a poll, and returns whether it has the expected number. */
		synchronized boolean beginPoll(long number, long nowNanos) {
			this.polledAtNanos = nowNanos;
			return number == this.nextPollNumber++;
		}

	}

	/** Subscribes to a method's {@code Flux}, and puts its signals into an outbox. */
	private final class Stream extends BaseSubscriber<byte[]> {

		private final String id = UUID.randomUUID().toString();

		private final long openedAtNanos = System.nanoTime();

		private final Flux<byte[]> source;

		private final OpenCall call;

		/**
		 * Where the signals go; {@code null} until the first demand names the channel.
		 */
		private @Nullable Outbox outbox;

		/** Completes when the latest signal has been sent. Guarded by this. */
		private CompletableFuture<?> lastSent = CompletableFuture.completedFuture(true);

		Stream(Flux<byte[]> source, OpenCall call) {
			this.source = source;
			this.call = call;
		}

		void endWhenCutOff() {
			this.call.result().cutOff().thenRun(() -> end(shardLeftError(this.id)));
		}

		private boolean isOpen() {
			return StreamServer.this.streams.containsKey(this.id);
		}

		/**
		 * Requests more elements from the source, or cancels it. The first demand
		 * subscribes. Returns {@code false} if the stream has ended and was removed.
		 */
		synchronized boolean demand(Outbox outbox, long elements) {
			if (elements == CANCEL) {
				end(null);
			}
			else if (isOpen()) {
				if (this.outbox == null) {
					this.outbox = outbox;
					this.source.subscribe(this);
				}
				request(elements);
			}
			return isOpen();
		}

		synchronized void endIfInvalidOrIdle(long nowNanos) {
			long heardAtNanos = (this.outbox != null) ? this.outbox.polledAtNanos : this.openedAtNanos;
			// Guarantee O5: a stream fails when its shard has left. Otherwise the
			// subscriber would keep waiting for elements from the former owner.
			if (!this.call.isValid() || nowNanos - heardAtNanos > IDLE_TIMEOUT.toNanos()) {
				end(shardLeftError(this.id));
			}
		}

		@Override
		protected void hookOnSubscribe(Subscription subscription) {
			// BaseSubscriber would request all elements; wait for the caller's demand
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

		/**
		 * Sends a signal after the earlier ones. A rollback ends the stream as a handoff
		 * does.
		 */
		private synchronized void send(Signal signal) {
			this.lastSent = this.lastSent.thenAcceptBoth(PendingCommit.watchCurrentTransaction(),
					(earlier, committed) -> sendNow(committed ? signal : shardLeftError(this.id)));
		}

		private synchronized void sendNow(Signal signal) {
			if (signal.type() == Signal.Type.NEXT && isOpen() && this.call.isValid()) {
				Objects.requireNonNull(this.outbox).signals.add(signal);
			}
			else {
				// Guarantee O5: once the shard has left, a stream always ends with an
				// error. The handler's drop may complete the source, and a subscriber
				// would take that for the real end, instead of subscribing again at the
				// next owner.
				end(this.call.isValid() ? signal : shardLeftError(this.id));
			}
		}

		private synchronized void end(@Nullable Signal last) {
			if (!isOpen()) {
				return;
			}
			if (this.outbox != null && last != null) {
				this.outbox.signals.add(last);
			}
			// Remove the stream only after its last signal is queued. A demand that finds
			// no stream queues an error, which must not overtake that signal.
			StreamServer.this.streams.remove(this.id);
			this.call.result().markEnded();
			// Cancel on another thread. The source's callbacks may wait for a live
			// object, whose action may wait for this monitor to send an element.
			Schedulers.boundedElastic().schedule(() -> this.call.close(this::dispose));
		}

	}

}
