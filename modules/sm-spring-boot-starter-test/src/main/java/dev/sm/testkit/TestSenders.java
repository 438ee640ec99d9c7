package dev.sm.testkit;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

import dev.sm.internal.call.KeyedMethodAdvisor;
import dev.sm.internal.keyed.RunningClose;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import org.aopalliance.intercept.MethodInterceptor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.aop.Advisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.test.context.transaction.TestTransaction;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionCallback;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Makes the senders in a test return only when their messages are handled.
 * <p>
 * A <em>unit</em> is the outermost call of a transactional or keyed method, or else a
 * single send. When it ends, its thread waits for the listeners. In the transaction of a
 * test, it runs them itself, because nothing commits there. Doing so immediately would be
 * too early: a method may publish an event before it saves, or fail afterwards. Spring
 * reports no end of a method that has only joined a transaction, so this class adds
 * advice to those beans. Thread-safe.
 */
final class TestSenders implements BeanPostProcessor, TransactionExecutionListener {

	private static final Logger logger = LoggerFactory.getLogger(AutoConfigureInboxes.class);

	private final ThreadLocal<Sender> senders = ThreadLocal.withInitial(Sender::new);

	/**
	 * If all senders waited with their connection, none would be left for the listeners.
	 */
	private final Lock waitingWithConnection = new ReentrantLock();

	private final Supplier<TestDeliveries> deliveries;

	/**
	 * Until an inbox is used, there is nothing to wait for, and sm's beans may not exist
	 * yet.
	 */
	private volatile boolean used;

	TestSenders(Supplier<TestDeliveries> deliveries) {
		this.deliveries = deliveries;
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String name) {
		if (bean instanceof ConfigurableTransactionManager manager) {
			// Boot has added this bean already if it has made the manager
			if (!manager.getTransactionExecutionListeners().contains(this)) {
				manager.addListener(this);
			}
		}
		else if (bean instanceof Advised proxy && !proxy.isFrozen()) {
			MethodInterceptor unit = (call) -> this.senders.get().inUnit(call::proceed);
			for (Advisor advisor : proxy.getAdvisors()) {
				if (advisor instanceof PointcutAdvisor found && (found instanceof KeyedMethodAdvisor
						|| found.getAdvice() instanceof TransactionInterceptor)) {
					proxy.addAdvisor(proxy.indexOf(found), new DefaultPointcutAdvisor(found.getPointcut(), unit));
				}
			}
		}
		return (bean.getClass() == TransactionTemplate.class) ? new UnitTemplate((TransactionTemplate) bean) : bean;
	}

	/** Returns inboxes that tell this object of each use. */
	Inboxes watch(Inboxes inboxes) {
		return proxy(inboxes, (call) -> {
			Object result = call.proceed();
			return (result instanceof Inbox<?> inbox) ? watch((String) call.getArguments()[0], inbox) : result;
		});
	}

	private Inbox<?> watch(String name, Inbox<?> inbox) {
		return proxy(inbox, (call) -> {
			Sender sender = this.senders.get();
			return sender.inUnit(() -> {
				// each method of an inbox takes the key first
				if (call.getArguments().length > 0 && call.getArguments()[0] instanceof String key) {
					this.used = true;
					sender.beforeUse(new Destination(name, key));
				}
				return call.proceed();
			});
		});
	}

	@SuppressWarnings("unchecked")
	private static <T> T proxy(T target, MethodInterceptor advice) {
		ProxyFactory factory = new ProxyFactory(target);
		factory.addAdvice(advice);
		return (T) factory.getProxy();
	}

	@Override
	public void afterBegin(TransactionExecution transaction, Throwable failure) {
		if (failure == null && transaction.isNewTransaction() && transaction instanceof TransactionStatus status) {
			this.senders.get().transactions().add(status);
		}
	}

	/** Ends a transaction that belongs to no unit, as of a template that is no bean. */
	@Override
	public void afterCommit(TransactionExecution transaction, Throwable failure) {
		Sender sender = this.senders.get();
		sender.transactions().remove(transaction);
		if (!sender.inUnit && sender.mayWait() && this.waitingWithConnection.tryLock()) {
			try {
				this.deliveries.get().awaitListeners();
			}
			finally {
				this.waitingWithConnection.unlock();
			}
		}
	}

	private record Destination(String inbox, String key) {
	}

	/** What one thread is doing. */
	private final class Sender {

		private final List<TransactionStatus> transactions = new ArrayList<>();

		/** Where it has sent to in the test's transaction, and not delivered yet. */
		private final Queue<Destination> pending = new ArrayDeque<>();

		/**
		 * The sequence number before this unit's first send in the test's transaction;
		 * null until then.
		 */
		private Long seqBefore;

		private boolean inUnit;

		/** Returns the open transactions, the outermost first. */
		List<TransactionStatus> transactions() {
			this.transactions.removeIf(TransactionStatus::isCompleted);
			return this.transactions;
		}

		/**
		 * Returns the test's own transaction if statements go to it now, or else null.
		 */
		private TransactionStatus testTransaction() {
			boolean current = TestTransaction.isActive() && transactions().size() == 1
					&& TransactionSynchronizationManager.isActualTransactionActive();
			return current ? transactions().get(0) : null;
		}

		/**
		 * Listeners might need the locks of an open transaction, or of a thread that runs
		 * for a shard or closes a live object.
		 */
		boolean mayWait() {
			return TestSenders.this.used && CurrentShard.get() == null && !RunningClose.isActive()
					&& transactions().size() <= (TestTransaction.isActive() ? 1 : 0);
		}

		void beforeUse(Destination destination) {
			TestDeliveries deliveries = TestSenders.this.deliveries.get();
			deliveries.noteSend();
			if (testTransaction() != null) {
				this.pending.add(destination);
				if (this.seqBefore == null) {
					this.seqBefore = deliveries.rows().lastSeq();
				}
			}
		}

		<T, E extends Throwable> T inUnit(CurrentShard.Action<T, E> work) throws E {
			if (this.inUnit) {
				return work.run();
			}
			this.inUnit = true;
			TransactionStatus test = testTransaction();
			boolean wasRollbackOnly = test != null && test.isRollbackOnly();
			boolean returned = false;
			try {
				T result = work.run();
				returned = true;
				return result;
			}
			finally {
				// The mark stays for the rest of the test, so after the first failure
				// only an exception tells that a unit has failed.
				boolean failed = test != null && test.isRollbackOnly() && !(wasRollbackOnly && returned);
				endUnit(test, failed);
			}
		}

		private void endUnit(TransactionStatus test, boolean failed) {
			try {
				if (test != null && !this.pending.isEmpty()) {
					deliverPending(test, failed);
				}
			}
			catch (RuntimeException ex) {
				logger.warn("Messages were not delivered, because the transaction of the test has failed", ex);
			}
			finally {
				this.pending.clear();
				this.seqBefore = null;
				this.inUnit = false;
			}
			if (mayWait()) {
				TestSenders.this.deliveries.get().awaitListeners();
			}
		}

		private void deliverPending(TransactionStatus test, boolean senderFailed) {
			TestDeliveries deliveries = TestSenders.this.deliveries.get();
			complete(test, !senderFailed);
			for (Destination next = this.pending.poll(); next != null; next = this.pending.poll()) {
				boolean handled = deliveries.deliverNext(next.inbox(), next.key());
				complete(test, handled);
				if (handled) {
					this.pending.add(next);
				}
			}
		}

		/**
		 * Stands in for a commit, which writes JPA's changes, or for a rollback, which
		 * undoes the sends.
		 */
		private void complete(TransactionStatus test, boolean commit) {
			if (commit) {
				test.flush();
			}
			else if (this.seqBefore != null) {
				TestSenders.this.deliveries.get().rows().deleteAfter(this.seqBefore);
			}
			this.seqBefore = null;
		}

	}

	/** A template whose callbacks are units. */
	@SuppressWarnings("serial")
	private final class UnitTemplate extends TransactionTemplate {

		UnitTemplate(TransactionTemplate original) {
			super(original.getTransactionManager(), original);
		}

		@Override
		public <T> T execute(TransactionCallback<T> action) {
			return TestSenders.this.senders.get().inUnit(() -> super.execute(action));
		}

	}

}
