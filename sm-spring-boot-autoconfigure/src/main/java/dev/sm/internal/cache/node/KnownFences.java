package dev.sm.internal.cache.node;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

import dev.sm.storage.Fence;
import org.jspecify.annotations.Nullable;

/**
 * Cache of the epochs that a node has learned, so that each is sent once. A missing entry
 * only costs one more request, so the cache simply drops entries when it is full.
 */
public final class KnownFences {

	static final int MAX_SCOPES = 65_536;

	private final ConcurrentHashMap<String, Raise> raises = new ConcurrentHashMap<>();

	/**
	 * Makes sure that the node knows an epoch.
	 * @return the command that raises the epoch, or {@code null} if the node knows this
	 * epoch or a higher one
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
			bound();
			announce.apply(fence).whenComplete((response, failure) -> settle(fence.scope(), mine, failure));
		}
		return current.done ? null : current.response;
	}

	private void settle(String scope, Raise raise, @Nullable Throwable failure) {
		if (failure == null) {
			raise.done = true;
			raise.response.complete(true);
			return;
		}
		this.raises.remove(scope, raise);
		raise.response.completeExceptionally(failure);
	}

	private void bound() {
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
