package dev.sm.internal.message;

import java.time.Duration;

import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.message.Inbox;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.Assert;

/**
 * Advice that deletes an event's row in the transaction of its {@code @InboxListener}
 * method. This advice runs directly inside Spring's transaction advice, so the order of
 * all other advice is unchanged. Outer advice may skip the method, or invoke it several
 * times, each time in a new transaction. Calls that are not deliveries, such as direct
 * calls from the application, pass through unchanged. Thread-safe.
 */
final class TransactionAdvice implements MethodInterceptor {

	private final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(Inbox.class),
			Duration.ofMinutes(1));

	// The current delivery, while this thread is running the outer advice. The field is
	// not static, because that advice may call another listener method, which must not
	// see this delivery.
	@SuppressWarnings("ThreadLocalUsage")
	private final ThreadLocal<@Nullable Call> current = new ThreadLocal<>();

	private final String method;

	private final TransactionAttribute attribute;

	TransactionAdvice(String method, TransactionAttribute attribute) {
		this.method = method;
		this.attribute = attribute;
	}

	/**
	 * Delivers an event, and throws an exception if the event must be redelivered.
	 * @param listener calls the method through its bean's proxy
	 * @param delete deletes the event's row in the transaction after the method has
	 * returned. If it throws an exception, the transaction is rolled back
	 * @return whether the delete was committed. If not, the application still considers
	 * the event handled: outer advice has handled a failure or skipped the method, or the
	 * method has marked its transaction as rollback-only
	 */
	boolean deliver(Runnable listener, Runnable delete) {
		Call call = new Call(delete);
		this.current.set(call);
		try {
			listener.run();
		}
		finally {
			this.current.remove();
		}
		// The method succeeded, but the delete failed and rolled back its work. Rethrow
		// the failure even if advice has swallowed it, or the event would be lost.
		if (call.deleteFailure != null) {
			throw call.deleteFailure;
		}
		if (call.failure != null && !this.attribute.rollbackOn(call.failure)) {
			this.logger.atLevel(Level.WARN, "swallowed")
				.log("The @InboxListener {} has thrown {}, and advice has swallowed that. Unlike Spring, sm has rolled "
						+ "its writes back. To keep them, catch the exception in the method", this.method,
						call.failure.getClass().getName());
		}
		return call.committed;
	}

	@Override
	public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
		Call call = this.current.get();
		if (call == null) {
			return invocation.proceed();
		}
		// Hide the delivery while the method runs. Otherwise a recursive call through the
		// proxy would delete the event.
		this.current.remove();
		try {
			call.tryOnce(invocation, TransactionAspectSupport.currentTransactionStatus());
			return null;
		}
		finally {
			this.current.set(call);
		}
	}

	/** One call of the proxy, with the outcome of the latest attempt within that call. */
	private final class Call implements TransactionSynchronization {

		private final Runnable delete;

		private boolean committed;

		private @Nullable Throwable failure;

		private @Nullable RuntimeException deleteFailure;

		Call(Runnable delete) {
			this.delete = delete;
		}

		void tryOnce(MethodInvocation invocation, TransactionStatus transaction) throws Throwable {
			Assert.state(!this.committed, () -> "Advice has called the @InboxListener " + TransactionAdvice.this.method
					+ " again after its commit. If it is meant to commit several times, set transactional = false");
			this.failure = null;
			this.deleteFailure = null;
			try {
				invocation.proceed();
				if (!transaction.isRollbackOnly()) {
					deleteEvent();
				}
			}
			catch (Throwable ex) {
				// Guarantee M11: Spring would commit after a checked exception. The event
				// is redelivered, so the method's writes would be committed once for each
				// attempt.
				transaction.setRollbackOnly();
				this.failure = ex;
				throw ex;
			}
		}

		private void deleteEvent() {
			try {
				this.delete.run();
			}
			catch (RuntimeException ex) {
				this.deleteFailure = ex;
				throw ex;
			}
			TransactionSynchronizationManager.registerSynchronization(this);
		}

		@Override
		public void afterCompletion(int status) {
			this.committed = status == STATUS_COMMITTED;
		}

	}

}
