package dev.sm.internal.call;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Request;
import reactor.core.publisher.FluxSink;
import tools.jackson.databind.json.JsonMapper;

/**
 * The caller's side of streams, which carry the {@code Flux} of a keyed method; see
 * {@link StreamServer}. All streams from one owner share a channel, which takes two
 * threads at most: one polls for signals, and one sends the demand, the number of
 * elements that subscribers have requested. If either fails, signals may be missing, so
 * all streams of the channel fail. Thread-safe.
 */
final class StreamClient {

	private final ExceptionCodec exceptions;

	private final Executor threads;

	/**
	 * The open channel to each owner. Streams join a channel, and an unused one is
	 * closed, inside {@code compute}, so that no stream joins a channel that is closing.
	 */
	private final Map<Peer, Channel> channels = new ConcurrentHashMap<>();

	StreamClient(ExceptionCodec exceptions, Executor threads) {
		this.exceptions = exceptions;
		this.threads = threads;
	}

	/** Subscribes to a stream that its owner has opened. */
	void subscribe(Stream stream, FluxSink<byte[]> sink) {
		Channel joined = this.channels.compute(stream.owner(), (owner, open) -> {
			Channel channel = (open != null) ? open : new Channel(owner);
			channel.sinks.put(stream.id(), sink);
			if (open == null) {
				this.threads.execute(() -> poll(channel));
			}
			return channel;
		});
		sink.onRequest((elements) -> demand(joined, stream.id(), elements))
			.onCancel(() -> demand(joined, stream.id(), StreamServer.CANCEL))
			.onDispose(() -> joined.sinks.remove(stream.id()));
	}

	private void demand(Channel channel, String stream, long elements) {
		if (channel.addDemand(stream, elements)) {
			this.threads.execute(() -> sendDemand(channel));
		}
	}

	private void sendDemand(Channel channel) {
		try {
			for (Map<String, Long> next = channel.takeDemand(); !next.isEmpty(); next = channel.takeDemand()) {
				exchange(channel, StreamServer.DEMAND, new StreamServer.Demand(channel.id, next));
			}
		}
		catch (IOException | RuntimeException ex) {
			fail(channel, ex.toString());
		}
	}

	private void poll(Channel channel) {
		try {
			for (long number = 0; !closeIfUnused(channel); number++) {
				byte[] signals = exchange(channel, StreamServer.POLL, new StreamServer.Poll(channel.id, number));
				for (Signal signal : JsonMapper.shared().readValue(signals, Signal[].class)) {
					deliver(channel, signal);
				}
			}
		}
		catch (IOException | RuntimeException ex) {
			fail(channel, ex.toString());
		}
	}

	/** Closes a channel that has no streams, and returns whether it is closed now. */
	private boolean closeIfUnused(Channel channel) {
		return this.channels.compute(channel.owner,
				(owner, open) -> (open == channel && channel.sinks.isEmpty()) ? null : open) != channel;
	}

	private byte[] exchange(Channel channel, String operation, Object argument) throws IOException {
		Reply reply = channel.owner
			.exchange(new Request(operation, Map.of(), JsonMapper.shared().writeValueAsBytes(argument)));
		if (reply.outcome() != Reply.Outcome.RETURNED) {
			throw new IOException(reply.reason());
		}
		return reply.body();
	}

	private void deliver(Channel channel, Signal signal) {
		FluxSink<byte[]> sink = channel.sinks.get(signal.stream());
		if (sink != null) {
			switch (signal.type()) {
				case NEXT -> sink.next(signal.body());
				case ERROR -> sink.error(this.exceptions.read(signal.body()));
				case COMPLETE -> sink.complete();
			}
		}
	}

	private void fail(Channel channel, String reason) {
		this.channels.remove(channel.owner, channel);
		channel.sinks.values()
			.forEach((sink) -> sink.error(new OwnerUnavailableException(
					"The stream from " + channel.owner + " has ended (" + reason + "). Subscribe again")));
	}

	void close() {
		this.channels.values().forEach((channel) -> fail(channel, "this instance has stopped"));
	}

	/** A stream that its owner has opened. It starts to emit at the first demand. */
	record Stream(Peer owner, String id) {
	}

	/** All streams that this instance receives from one owner. */
	private static final class Channel {

		private final String id = UUID.randomUUID().toString();

		private final Peer owner;

		/** The subscriber of each stream, by the stream's id. */
		private final Map<String, FluxSink<byte[]>> sinks = new ConcurrentHashMap<>();

		/** How many more elements each stream wants, or {@code CANCEL}, by its id. */
		private final Map<String, Long> unsentDemand = new HashMap<>();

		/** Whether a thread is sending this channel's demand. */
		private boolean sending;

		Channel(Peer owner) {
			this.owner = owner;
		}

		/**
		 * Adds to a stream's unsent demand, where a cancellation overrides all else.
		 * Returns whether a sending thread must be started.
		 */
		synchronized boolean addDemand(String stream, long elements) {
			this.unsentDemand.merge(stream, elements, (before, more) -> (Math.min(before, more) == StreamServer.CANCEL)
					? StreamServer.CANCEL : before + more);
			boolean idle = !this.sending;
			this.sending = true;
			return idle;
		}

		/**
		 * Removes and returns the unsent demand. If it is empty, the sending thread ends.
		 */
		synchronized Map<String, Long> takeDemand() {
			Map<String, Long> taken = Map.copyOf(this.unsentDemand);
			this.unsentDemand.clear();
			this.sending = !taken.isEmpty();
			return taken;
		}

	}

}
