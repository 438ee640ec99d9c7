package dev.sm.internal.routing.forward;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

import dev.sm.internal.routing.ServedShards;
import dev.sm.shard.Shard;

/**
 * Registry of the event streams and WebSockets that belong to served shards. They end
 * when their shard leaves, so that their clients reconnect to the next owner.
 * Thread-safe.
 */
public final class OpenStreams implements Consumer<Shard> {

	private final Map<Shard, Set<Runnable>> streams = new ConcurrentHashMap<>();

	private final ServedShards served;

	public OpenStreams(ServedShards served) {
		this.served = served;
	}

	/**
	 * Adds a stream, and ends it if its shard has begun to leave since its request came.
	 */
	public void add(Shard shard, Runnable end) {
		this.streams.compute(shard, (key, known) -> {
			Set<Runnable> open = (known != null) ? known : new HashSet<>();
			open.add(end);
			return open;
		});
		try (ServedShards.RequestPermit permit = this.served.enter(shard.service(), shard.id())) {
			if (permit == null || permit.shard().epoch() != shard.epoch()) {
				accept(shard);
			}
		}
	}

	/**
	 * Removes a stream that has ended.
	 * @param end the same as when it was added
	 */
	public void remove(Shard shard, Runnable end) {
		this.streams.computeIfPresent(shard, (key, open) -> {
			open.remove(end);
			return open.isEmpty() ? null : open;
		});
	}

	/** Called when a shard leaves. */
	@Override
	public void accept(Shard shard) {
		Set<Runnable> open = this.streams.remove(shard);
		if (open != null) {
			// on other threads, so that a slow client does not delay the drop
			open.forEach(CompletableFuture::runAsync);
		}
	}

}
