package dev.sm.testkit;

import java.util.concurrent.atomic.AtomicBoolean;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.SmartTransactionObject;

/** Transactions without a database. They call their listeners, and undo nothing. */
@SuppressWarnings("serial")
final class ResourcelessTransactionManager extends AbstractPlatformTransactionManager {

	/** Whether the thread's transaction must roll back; unset without a transaction. */
	private static final ThreadLocal<AtomicBoolean> current = new ThreadLocal<>();

	ResourcelessTransactionManager() {
		setNestedTransactionAllowed(true);
	}

	@Override
	protected boolean useSavepointForNestedTransaction() {
		return false;
	}

	@Override
	protected Object doGetTransaction() {
		return new Transaction(current.get());
	}

	@Override
	protected boolean isExistingTransaction(Object transaction) {
		return current.get() != null;
	}

	@Override
	protected void doBegin(Object transaction, TransactionDefinition definition) {
		current.set(new AtomicBoolean());
	}

	@Override
	protected Object doSuspend(Object transaction) {
		current.remove();
		return ((Transaction) transaction).outer();
	}

	@Override
	protected void doResume(Object transaction, Object suspended) {
		current.set((AtomicBoolean) suspended);
	}

	@Override
	protected void doCommit(DefaultTransactionStatus status) {
	}

	@Override
	protected void doRollback(DefaultTransactionStatus status) {
	}

	@Override
	protected void doSetRollbackOnly(DefaultTransactionStatus status) {
		current.get().set(true);
	}

	@Override
	protected void doCleanupAfterCompletion(Object transaction) {
		current.set(((Transaction) transaction).outer());
	}

	private record Transaction(AtomicBoolean outer) implements SmartTransactionObject {

		@Override
		public boolean isRollbackOnly() {
			return current.get() != null && current.get().get();
		}

	}

}
