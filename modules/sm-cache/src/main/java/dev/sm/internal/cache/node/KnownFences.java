package dev.sm.internal.cache.node;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

import dev.sm.storage.Fence;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which epochs this instance has announced to a node, so that each is sent only
 * once. A missing entry only costs one more request, so all completed entries are dropped
 * when there are too many. Thread-safe.
 */
public final class KnownFences {

	static final int MAX_SCOPES = 65_536;

	private final ConcurrentHashMap<String, Raise> raises = new ConcurrentHashMap<>();

	/**
	 * Announces an epoch to the node, unless that is done or under way.
	 * @return the future that the caller must wait for, or {@code null} if the node
	 * already knows this epoch or a higher one
	 */
	public @Nullable CompletableFuture<Boolean> ensure(Fence fence,
			Function<Fence, CompletableFuture<Boolean>> announce) {
		Raise known = this.raises.get(fence.scope());
		if (known != null && known.epoch >= fence.epoch()) {
			return known.done ? null : known.response;
		}
		Raise mine = new Raise(fence.epoch());
		Raise current = this.raises.merge(fence.scope(), mine,
				(old, raise) -> (old.epoch >= raise.epoch) ? old : raise);
		if (current == mine) {
			evictIfFull();
			announce.apply(fence).whenComplete((response, failure) -> onResponse(fence.scope(), mine, failure));
		}
		return current.done ? null : current.response;
	}

	private void onResponse(String scope, Raise raise, @Nullable Throwable failure) {
		if (failure == null) {
			raise.done = true;
			raise.response.complete(true);
			return;
		}
		this.raises.remove(scope, raise);
		raise.response.completeExceptionally(failure);
	}

	private void evictIfFull() {
		if (this.raises.mappingCount() > MAX_SCOPES) {
			this.raises.values().removeIf((raise) -> raise.done);
		}
	}

	/** Request that raises the epoch of a scope on the node. */
	private static final class Raise {

		private final long epoch;

		private final CompletableFuture<Boolean> response = new CompletableFuture<>();

		private volatile boolean done;

		private Raise(long epoch) {
			this.epoch = epoch;
		}

	}

}
