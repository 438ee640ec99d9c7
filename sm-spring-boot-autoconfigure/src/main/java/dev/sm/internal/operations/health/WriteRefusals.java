package dev.sm.internal.operations.health;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Operation;
import dev.sm.coordination.Session;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.StoreAccessException;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchListener;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.StoreDecorator;
import org.jspecify.annotations.Nullable;

/**
 * Notices that the coordination store refuses writes. A full etcd still renews sessions,
 * so the instance would look healthy although no shard can move. Thread-safe.
 */
public final class WriteRefusals implements StoreDecorator {

	/** A refusal counts no longer than this, because the next write may be days away. */
	private static final Duration MAX_AGE = Duration.ofMinutes(1);

	private final LongSupplier clockNanos;

	private volatile @Nullable Refusal last;

	/**
	 * @param clockNanos the monotonic time in nanoseconds
	 */
	public WriteRefusals(LongSupplier clockNanos) {
		this.clockNanos = clockNanos;
	}

	@Override
	public CoordinationStore decorate(CoordinationStore store) {
		return new ObservedStore(store);
	}

	/**
	 * Returns why the store refuses writes, or {@code null} if it does not. It must have
	 * refused two in a row. After a single one, as in a failover, an idle instance would
	 * report a store that has long recovered.
	 */
	@Nullable String reason() {
		Refusal refusal = this.last;
		return (refusal != null && refusal.repeated
				&& this.clockNanos.getAsLong() - refusal.atNanos < MAX_AGE.toNanos()) ? refusal.reason : null;
	}

	private void committed(Transaction transaction, @Nullable CommitResult result, @Nullable Throwable failure) {
		if (failure != null && Futures.unwrap(failure) instanceof StoreAccessException refusal) {
			this.last = new Refusal(Futures.reason(refusal), this.clockNanos.getAsLong(), this.last != null);
		}
		// A store that is full still accepts deletes.
		else if (result != null && result.applied()
				&& transaction.operations().stream().anyMatch(Operation.Put.class::isInstance)) {
			this.last = null;
		}
	}

	private record Refusal(String reason, long atNanos, boolean repeated) {

	}

	private final class ObservedStore implements CoordinationStore {

		private final CoordinationStore delegate;

		private ObservedStore(CoordinationStore delegate) {
			this.delegate = delegate;
		}

		@Override
		public CompletionStage<CommitResult> commit(Transaction transaction) {
			CompletionStage<CommitResult> commit = this.delegate.commit(transaction);
			commit.whenComplete((result, failure) -> committed(transaction, result, failure));
			return commit;
		}

		@Override
		public CompletionStage<Session> openSession(Duration ttl) {
			return this.delegate.openSession(ttl);
		}

		@Override
		public CompletionStage<Void> endSession(String id) {
			return this.delegate.endSession(id);
		}

		@Override
		public CompletionStage<@Nullable Entry> get(String key) {
			return this.delegate.get(key);
		}

		@Override
		public CompletionStage<Snapshot> list(String prefix) {
			return this.delegate.list(prefix);
		}

		@Override
		public Watch watch(String prefix, long afterRevision, WatchListener listener) {
			return this.delegate.watch(prefix, afterRevision, listener);
		}

		@Override
		public void close() {
			this.delegate.close();
		}

		@Override
		public String toString() {
			return this.delegate.toString();
		}

	}

}
