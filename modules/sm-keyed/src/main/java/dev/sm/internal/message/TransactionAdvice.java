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
 * The advice that deletes an event in the transaction of its {@code @InboxListener}
 * method. It stands directly inside Spring's transaction advice, so all other advice
 * keeps its place. Outer advice may try the method several times, each in a transaction
 * of its own, or not at all. A call that is no delivery passes unchanged. Thread-safe.
 */
final class TransactionAdvice implements MethodInterceptor {

	private final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(Inbox.class),
			Duration.ofMinutes(1));

	// The delivery whose outer advice this thread is running. Not static, because that
	// advice may call the method of another listener.
	@SuppressWarnings("ThreadLocalUsage")
	private final ThreadLocal<@Nullable Call> current = new ThreadLocal<>();

	private final String method;

	private final TransactionAttribute attribute;

	TransactionAdvice(String method, TransactionAttribute attribute) {
		this.method = method;
		this.attribute = attribute;
	}

	/**
	 * Delivers an event, and throws if it must come again.
	 * @param listener calls the method through its bean's proxy
	 * @param delete runs in the transaction once the method has returned, and throws to
	 * roll it back
	 * @return whether the delete has committed. If not, the application is done with the
	 * event all the same: its advice has handled a failure or skipped the method, or the
	 * method has asked for a rollback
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
		// The method itself has succeeded, so advice must not drop its event.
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
		// so that the method does not delete its event by calling itself
		this.current.remove();
		try {
			call.tryOnce(invocation, TransactionAspectSupport.currentTransactionStatus());
			return null;
		}
		finally {
			this.current.set(call);
		}
	}

	/** One call of the proxy, and how its last try has ended. */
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
				// Spring would commit after a checked exception. The event comes again,
				// so those writes would then count once for each attempt.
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
