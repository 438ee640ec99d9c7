package dev.sm.internal.storage.jdbc;

import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Order of the calls for each key, which several connections would otherwise mix. Reads
 * wait for earlier writes, and writes for all earlier calls. Thread-safe.
 */
final class KeyOrder {

	private static final Tail IDLE = new Tail(CompletableFuture.allOf(), CompletableFuture.allOf());

	private final Map<ByteBuffer, Tail> tails = new ConcurrentHashMap<>();

	/**
	 * Returns what must end before a call begins. The lock keeps calls with several keys
	 * from waiting for each other.
	 */
	synchronized Set<CompletableFuture<?>> append(JdbcCall<?> call) {
		boolean writes = call.command().writes();
		Set<CompletableFuture<?>> earlier = new HashSet<>();
		call.command().keys().stream().map(ByteBuffer::wrap).distinct().forEach((key) -> {
			Tail last = this.tails.getOrDefault(key, IDLE);
			earlier.add(writes ? last.all() : last.write());
			Tail next = new Tail(writes ? call : last.write(), CompletableFuture.allOf(last.all(), call));
			this.tails.put(key, next);
			next.all().whenComplete((done, failure) -> this.tails.remove(key, next));
		});
		return earlier;
	}

	private record Tail(CompletableFuture<?> write, CompletableFuture<?> all) {
	}

}
