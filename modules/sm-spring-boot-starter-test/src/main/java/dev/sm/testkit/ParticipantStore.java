package dev.sm.testkit;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Session;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchEvent;
import dev.sm.coordination.WatchListener;
import dev.sm.internal.simulation.SimulatedStore;

/**
 * A simulated store as the jobs of one participant see it: it responds immediately, or
 * fails while the participant cannot reach it.
 */
final class ParticipantStore implements CoordinationStore {

	private final SimulatedStore store;

	private final CoordinationStore answers;

	private final BooleanSupplier reachable;

	ParticipantStore(SimulatedStore store, BooleanSupplier reachable) {
		this.store = store;
		this.answers = new SimulatedCoordination(store);
		this.reachable = reachable;
	}

	@Override
	public CompletionStage<Entry> get(String key) {
		return send(() -> this.answers.get(key));
	}

	@Override
	public CompletionStage<Snapshot> list(String prefix) {
		return send(() -> this.answers.list(prefix));
	}

	@Override
	public CompletionStage<CommitResult> commit(Transaction transaction) {
		return send(() -> this.answers.commit(transaction));
	}

	private <T> CompletionStage<T> send(Supplier<CompletionStage<T>> request) {
		return this.reachable.getAsBoolean() ? request.get()
				: CompletableFuture.failedFuture(new CoordinationException("no connection"));
	}

	@Override
	public Watch watch(String prefix, long afterRevision, WatchListener listener) {
		BiConsumer<List<WatchEvent>, Long> forward = (all, revision) -> {
			List<WatchEvent> events = all.stream().filter((event) -> Keys.covers(prefix, event.key())).toList();
			if (!events.isEmpty() && this.reachable.getAsBoolean()) {
				listener.onEvents(events, revision);
			}
			else if (!events.isEmpty()) {
				listener.onGap("no connection");
			}
		};
		forward.accept(this.store.since(afterRevision), this.store.revision());
		this.store.listen(forward);
		return () -> this.store.unlisten(forward);
	}

	@Override
	public CompletionStage<Void> endSession(String id) {
		return this.answers.endSession(id);
	}

	@Override
	public CompletionStage<Session> openSession(Duration ttl) {
		return this.answers.openSession(ttl);
	}

	@Override
	public void close() {
		// nothing is open
	}

}
