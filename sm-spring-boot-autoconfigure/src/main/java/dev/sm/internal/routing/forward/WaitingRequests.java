package dev.sm.internal.routing.forward;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.routing.RoutingChanges;

/**
 * Bounded set of the requests that wait for an owner. Thread-safe.
 */
final class WaitingRequests {

	private final Set<Runnable> waiting = ConcurrentHashMap.newKeySet();

	private final RoutingChanges changes;

	private final ScheduledExecutorService timer;

	private final int limit;

	WaitingRequests(RoutingChanges changes, ScheduledExecutorService timer, int limit) {
		this.changes = changes;
		this.timer = timer;
		this.limit = limit;
		watch();
	}

	/**
	 * Runs an action once, after the next change or after a timeout.
	 * @param action an object that was never added before
	 * @param version the last version that the caller has seen
	 * @return {@code false} if too many requests wait
	 */
	boolean add(Runnable action, long version, long nanos) {
		if (this.waiting.size() >= this.limit) {
			return false;
		}
		this.waiting.add(action);
		this.timer.schedule(() -> wake(action), (this.changes.version() == version) ? nanos : 0, TimeUnit.NANOSECONDS);
		return true;
	}

	private void watch() {
		this.changes.after(this.changes.version()).thenRunAsync(() -> {
			watch();
			// a copy, because the requests may wait again
			Set.copyOf(this.waiting).forEach(this::wake);
		}, this.timer);
	}

	private void wake(Runnable action) {
		if (this.waiting.remove(action)) {
			action.run();
		}
	}

}
