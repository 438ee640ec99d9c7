package dev.sm.internal.ownership.runtime;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.StoreAccessException;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchEvent;
import dev.sm.coordination.WatchListener;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceEvent;

/**
 * Performs the actions that list, watch and write keys, for a {@link ServiceDriver}. It
 * never blocks, and posts the store's responses as events. To be used on the event loop
 * only.
 */
final class StoreActions {

	private final CoordinationStore store;

	private final Consumer<ServiceEvent> post;

	private final Consumer<StoreAccessException> refused;

	private final Map<Long, Watch> watches = new HashMap<>();

	/**
	 * Creates an executor.
	 * @param refused receives errors that retries cannot fix
	 */
	StoreActions(CoordinationStore store, Consumer<ServiceEvent> post, Consumer<StoreAccessException> refused) {
		this.store = store;
		this.post = post;
		this.refused = refused;
	}

	/**
	 * Executes an action.
	 * @return whether it was one for the store
	 */
	boolean perform(ServiceAction action) {
		switch (action) {
			case ServiceAction.ListKeys list -> list(list);
			case ServiceAction.Commit commit -> commit(commit);
			case ServiceAction.Watch watch -> watch(watch);
			case ServiceAction.Unwatch unwatch -> unwatch(unwatch.watchId());
			default -> {
				return false;
			}
		}
		return true;
	}

	void close() {
		List.copyOf(this.watches.keySet()).forEach(this::unwatch);
	}

	private void list(ServiceAction.ListKeys action) {
		Futures.send(() -> this.store.list(action.prefix()))
			.whenComplete((snapshot, error) -> this.post
				.accept((error == null) ? new ServiceEvent.Listed(action.requestId(), snapshot)
						: new ServiceEvent.ListFailed(action.requestId(), reportAndDescribe(error))));
	}

	private void commit(ServiceAction.Commit action) {
		Futures.send(() -> this.store.commit(action.transaction()))
			.whenComplete((result, error) -> this.post
				.accept((error == null) ? new ServiceEvent.Committed(action.requestId(), result)
						: new ServiceEvent.CommitFailed(action.requestId(), reportAndDescribe(error))));
	}

	private String reportAndDescribe(Throwable error) {
		if (Futures.unwrap(error) instanceof StoreAccessException refusal) {
			this.refused.accept(refusal);
		}
		return Futures.reason(error);
	}

	private void watch(ServiceAction.Watch action) {
		try {
			Watch watch = this.store.watch(action.prefix(), action.afterRevision(),
					new Listener(action.watchId(), this.post));
			this.watches.put(action.watchId(), watch);
		}
		catch (RuntimeException ex) {
			this.post.accept(new ServiceEvent.Gap(action.watchId(), Futures.reason(ex)));
		}
	}

	private void unwatch(long watchId) {
		Watch watch = this.watches.remove(watchId);
		if (watch != null) {
			watch.close();
		}
	}

	/** Watch listener that posts changes as events. */
	private static final class Listener implements WatchListener {

		private final long watchId;

		private final Consumer<ServiceEvent> post;

		private Listener(long watchId, Consumer<ServiceEvent> post) {
			this.watchId = watchId;
			this.post = post;
		}

		@Override
		public void onEvents(List<WatchEvent> events, long revision) {
			this.post.accept(new ServiceEvent.Watched(this.watchId, events, revision));
		}

		@Override
		public void onGap(String reason) {
			this.post.accept(new ServiceEvent.Gap(this.watchId, reason));
		}

	}

}
