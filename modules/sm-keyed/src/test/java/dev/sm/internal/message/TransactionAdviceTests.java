package dev.sm.internal.message;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

import dev.sm.message.Delivery;
import dev.sm.message.InboxListener;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.catchThrowable;

/** An event commits once with its method, whatever the advice around that does. */
class TransactionAdviceTests extends InboxTestSupport {

	private static final MethodInterceptor FALLBACK = (call) -> catchThrowable(call::proceed);

	private static final MethodInterceptor RETRY = (call) -> {
		Throwable failure = catchThrowable(((ProxyMethodInvocation) call).invocableClone()::proceed);
		return (failure != null) ? call.proceed() : null;
	};

	private Invoices invoices;

	@Test
	void methodHasItsOwnTransactionInsideTheOuterAdvice() {
		List<Object> seen = new ArrayList<>();
		duringEachDelivery(
				(event) -> seen.add(TransactionSynchronizationManager.getCurrentTransactionIsolationLevel()));
		publish("a", (call) -> {
			seen.add(TransactionSynchronizationManager.isActualTransactionActive());
			return call.proceed();
		});
		assertThat(seen).containsExactly(false, Connection.TRANSACTION_REPEATABLE_READ);
		assertThat(committed()).containsExactly("a");
		assertThat(stored()).isEmpty();
	}

	@Test
	void committedEventNeedsNoSecondDelete() {
		List<String> statements = this.database.recordStatements();
		publish("a", MethodInvocation::proceed);
		assertThat(statements).filteredOn((sql) -> sql.startsWith("delete")).hasSize(1);
	}

	@Test
	void checkedExceptionRollsBackAndKeepsTheEvent() {
		publish("unreadable", MethodInvocation::proceed);
		assertThat(committed()).isEmpty();
		assertThat(firstRow().error()).contains("IOException");
	}

	@Test
	void onlyTheLastAttemptOfRetryAdviceCommits() {
		failOnce("a");
		publish("a", RETRY);
		assertThat(attempts()).containsExactly(1, 1);
		assertThat(committed()).containsExactly("a");
		assertThat(stored()).isEmpty();
	}

	@Test
	void secondAttemptDoesNotCommitIfAnotherOwnerHasHandledItsEvent() {
		duringFirstDeliveryOf("a", () -> deleteRowOf("a"));
		publish("a", RETRY);
		assertThat(delivered()).containsExactly("a", "a");
		assertThat(committed()).isEmpty();
	}

	@Test
	void eventStaysIfAdviceSwallowsAFailedDelete() {
		this.database.beforeNext("delete", (sql) -> {
			throw new SQLException("the disk is full");
		});
		publish("a", FALLBACK);
		assertThat(committed()).isEmpty();
		assertThat(stored()).containsExactly("a");
	}

	@Test
	void eventStaysIfAdviceSwallowsAFailureAfterTheLossOfTheShard() {
		duringFirstDeliveryOf("a", this.instance.shard::lose);
		failOnce("a");
		publish("a", FALLBACK);
		assertThat(stored()).containsExactly("a");
	}

	@ParameterizedTest
	@CsvSource({ "unreadable, true", "poison, false" })
	@ExtendWith(OutputCaptureExtension.class)
	void swallowedExceptionDeletesTheEventAndWarnsIfSpringWouldHaveCommitted(String event, boolean warns,
			CapturedOutput log) {
		failAlways("poison");
		publish(event, FALLBACK);
		assertThat(committed()).isEmpty();
		assertThat(stored()).isEmpty();
		assertThat(log.getAll().contains("advice has swallowed")).isEqualTo(warns);
	}

	@Test
	void eventHandledByAFallbackIsNotRedeliveredWhileTheDatabaseRejectsTheDelete() {
		failAlways("poison");
		this.database.refuse("delete");
		publish("poison", FALLBACK);
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).containsExactly("poison");
	}

	@Test
	void eventIsDeletedIfAdviceSwallowsAFailedCommit() {
		TransactionSynchronization failingFlush = new TransactionSynchronization() {
			@Override
			public void beforeCommit(boolean readOnly) {
				throw new IllegalStateException("too long");
			}
		};
		duringEachDelivery((event) -> TransactionSynchronizationManager.registerSynchronization(failingFlush));
		publish("a", FALLBACK);
		assertThat(committed()).isEmpty();
		assertThat(stored()).isEmpty();
	}

	@Test
	void eventIsDeletedIfItsMethodSetsRollbackOnly() {
		duringEachDelivery((event) -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly());
		publish("a", MethodInvocation::proceed);
		assertThat(committed()).isEmpty();
		assertThat(stored()).isEmpty();
	}

	@Test
	void eventIsDeletedIfAdviceSkipsItsMethod() {
		publish("a", (call) -> null);
		assertThat(stored()).isEmpty();
	}

	@Test
	void methodCommitsIfItsTimeoutPassesAfterItsLastStatement() {
		duringEachDelivery((event) -> ((ConnectionHolder) TransactionSynchronizationManager.getResource(this.database))
			.setTimeoutInMillis(-1));
		publish("a", MethodInvocation::proceed);
		assertThat(committed()).containsExactly("a");
	}

	@Test
	void anotherAttemptAfterTheCommitIsRejected() {
		AtomicReference<Throwable> refusal = new AtomicReference<>();
		publish("a", (call) -> {
			((ProxyMethodInvocation) call).invocableClone().proceed();
			refusal.set(catchThrowable(call::proceed));
			return null;
		});
		assertThat(refusal.get()).hasMessageContaining("again after its commit");
		assertThat(delivered()).containsExactly("a");
	}

	@Test
	void directCallsOfTheMethodDoNotDeleteAnEvent() {
		duringFirstDeliveryOf("a", () -> callDirectly("during"));
		publish("a", MethodInvocation::proceed);
		callDirectly("after");
		assertThat(committed()).containsExactly("a", "during", "after");
	}

	private void callDirectly(String event) {
		assertThatNoException()
			.isThrownBy(() -> this.invoices.on(event, new Delivery<>(KEY, event, "id", Instant.EPOCH, 1, null)));
	}

	/** Publishes an event, and runs its first delivery. */
	private void publish(String event, MethodInterceptor outerAdvice) {
		ProxyFactory proxy = new ProxyFactory(new Invoices());
		TransactionManager manager = this.instance.transactions.getTransactionManager();
		proxy.addAdvice(outerAdvice);
		proxy.addAdvice(new TransactionInterceptor(manager, new AnnotationTransactionAttributeSource(false)));
		this.invoices = (Invoices) proxy.getProxy();
		ApplicationEventPublisher events = this.instance.declareMethod(this.invoices, "on");
		this.instance.runDueTasks();
		events.publishEvent(event);
		this.instance.runDueTasks();
	}

	class Invoices {

		@InboxListener(name = INBOX, key = "'" + KEY + "'")
		@Transactional(propagation = Propagation.REQUIRES_NEW, isolation = Isolation.REPEATABLE_READ)
		void on(String event, Delivery<String> delivery) throws IOException {
			handle(delivery);
			if (event.equals("unreadable")) {
				throw new IOException(event);
			}
		}

	}

}
