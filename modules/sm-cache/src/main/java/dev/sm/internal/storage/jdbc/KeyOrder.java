package dev.sm.internal.storage.jdbc;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the calls for each key in the order in which {@link JdbcNode} got them. They run
 * on several connections, so a later one could otherwise overtake an earlier one. Reads
 * wait for earlier writes, and writes for all earlier calls. Thread-safe.
 */
final class KeyOrder {

	private static final Tail IDLE = new Tail(CompletableFuture.allOf(), CompletableFuture.allOf());

	private final Map<ByteBuffer, Tail> tails = new ConcurrentHashMap<>();

	/**
	 * Queues a call, and returns the futures that must complete before it begins. Without
	 * the lock, two calls that share two keys could each be first for one key, and wait
	 * for each other.
	 */
	synchronized Set<CompletableFuture<?>> append(JdbcCall<?> call) {
		boolean writes = call.command().writes();
		Set<CompletableFuture<?>> earlier = Collections.newSetFromMap(new IdentityHashMap<>());
		call.command().keys().stream().map(ByteBuffer::wrap).distinct().forEach((key) -> {
			Tail last = this.tails.getOrDefault(key, IDLE);
			earlier.add(writes ? last.all() : last.write());
			Tail next = new Tail(writes ? call : last.write(), CompletableFuture.allOf(last.all(), call));
			this.tails.put(key, next);
			next.all().whenComplete((done, failure) -> this.tails.remove(key, next));
		});
		return earlier;
	}

	/**
	 * The end of a key's queue: its last write, and a future for all its calls so far.
	 */
	private record Tail(CompletableFuture<?> write, CompletableFuture<?> all) {
	}

}
