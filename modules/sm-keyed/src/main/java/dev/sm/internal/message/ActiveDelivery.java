package dev.sm.internal.message;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

import dev.sm.internal.message.table.Address;
import dev.sm.internal.message.table.MessageRemover;
import dev.sm.internal.message.table.NewMessage;
import dev.sm.internal.message.table.StoredMessage;
import org.jspecify.annotations.Nullable;

import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The delivery of one message or timer whose listener is running now. */
final class ActiveDelivery {

	/**
	 * The deliveries that this thread is running: one, or those of a batch. It lets the
	 * inbox recognize a listener that sets or cancels the very timer that it is handling.
	 */
	private static final ThreadLocal<List<ActiveDelivery>> ACTIVE_DELIVERIES = ThreadLocal.withInitial(List::of);

	private final StoredMessage message;

	/** Whether a transaction of the listener has deleted the row. */
	private boolean removed;

	/**
	 * The new value of the timer being delivered, if its listener has set it again
	 * outside a transaction. It is written only after the listener has returned.
	 * Otherwise it would replace the old timer, which must be retried if the listener
	 * fails.
	 */
	private @Nullable NewMessage rescheduled;

	ActiveDelivery(StoredMessage message) {
		this.message = message;
	}

	/** Calls a listener, with the given deliveries as those of this thread. */
	static void run(List<ActiveDelivery> deliveries, Runnable listener) {
		ACTIVE_DELIVERIES.set(deliveries);
		try {
			listener.run();
		}
		finally {
			ACTIVE_DELIVERIES.remove();
		}
	}

	/** Returns this thread's delivery if it is for the given timer, or else null. */
	static @Nullable ActiveDelivery of(Address timer) {
		for (ActiveDelivery delivery : ACTIVE_DELIVERIES.get()) {
			StoredMessage row = delivery.message;
			boolean sameKey = row.hash().equals(timer.hash()) && row.inbox().equals(timer.inbox());
			if (sameKey && timer.isTimer() && Objects.equals(row.timer(), timer.timer())) {
				return delivery;
			}
		}
		return null;
	}

	/**
	 * Like {@link #of}, but null if this thread is in a transaction, or if the timer's
	 * row was already deleted.
	 */
	static @Nullable ActiveDelivery withoutTransaction(Address timer) {
		ActiveDelivery delivery = TransactionSynchronizationManager.isActualTransactionActive() ? null : of(timer);
		return (delivery != null && !delivery.removed) ? delivery : null;
	}

	StoredMessage message() {
		return this.message;
	}

	boolean isRemoved() {
		return this.removed;
	}

	@Nullable NewMessage rescheduled() {
		return this.rescheduled;
	}

	void reschedule(@Nullable NewMessage timer) {
		this.rescheduled = timer;
	}

	/**
	 * Deletes the row in the listener's transaction, or throws
	 * {@link SupersededException} if someone else was first. A repeated call deletes
	 * again, because a rollback to a savepoint may have restored the row.
	 */
	void remove(MessageRemover remover) {
		if (remover.removeInListener(List.of(this.message))) {
			markRemoved();
		}
		if (!this.removed) {
			throw new SupersededException();
		}
	}

	void removeIfPresent(MessageRemover remover) {
		if (remover.remove(this.message)) {
			markRemoved();
		}
	}

	private void markRemoved() {
		this.removed = true;
		if (TransactionSynchronizationManager.isSynchronizationActive()) {
			TransactionSynchronizationManager.registerSynchronization(new RollbackWatcher());
		}
	}

	/**
	 * Records that a rollback has restored the row, so that a later delete by another
	 * transaction is not mistaken for the listener's own.
	 */
	private final class RollbackWatcher implements TransactionSynchronization {

		private final List<Object> savepointsAfterDelete = new ArrayList<>();

		@Override
		public void savepoint(Object savepoint) {
			this.savepointsAfterDelete.add(savepoint);
		}

		@Override
		public void savepointRollback(Object savepoint) {
			// Guarantee M4: another transaction can now cancel the restored timer. If the
			// row still counted as deleted by the listener, the listener would commit
			// anyway.
			if (!this.savepointsAfterDelete.contains(savepoint)) {
				ActiveDelivery.this.removed = false;
			}
		}

		@Override
		public void afterCompletion(int status) {
			if (status == STATUS_ROLLED_BACK) {
				ActiveDelivery.this.removed = false;
			}
		}

	}

}
