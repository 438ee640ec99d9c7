package dev.sm.internal.message;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

import dev.sm.internal.ownership.CurrentShard;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.InboxListener;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.reactive.TransactionContextManager;
import org.springframework.transaction.reactive.TransactionalEventPublisher;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ReflectionUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;

/** What becomes of a message whose sender or listener lacks a usable transaction. */
class ListenerTransactionTests {

	private static final Duration A_WHILE = Duration.ofSeconds(3);

	private final InboxFixture instance = new InboxFixture(Map.of());

	private final List<Integer> attempts = new ArrayList<>();

	@AfterEach
	void close() {
		this.instance.close();
	}

	@Test
	void rejectedTransactionDoesNotCountAsAnAttempt() {
		this.instance.inboxes.transactional("mails", String.class, (mail) -> this.attempts.add(mail.attempt()))
			.send("ada", "hello");
		assertThatTheMessageOutlastsAFullPool();
	}

	@Test
	void messageIsKeptIfTheListenerSwallowsTheRejectionOfItsTransaction() {
		this.instance.inboxes
			.atLeastOnce("mails", String.class,
					(mail) -> catchThrowable(() -> this.instance.transactions
						.executeWithoutResult((status) -> this.attempts.add(mail.attempt()))))
			.send("ada", "hello");
		assertThatTheMessageOutlastsAFullPool();
	}

	@Test
	void eventIsKeptIfAdviceSwallowsTheRejectionOfItsTransaction() {
		declareMethodWithFallback().onApplicationEvent(new PayloadApplicationEvent<>(this, "hello"));
		assertThatTheMessageOutlastsAFullPool();
	}

	@Test
	void publishInAReactiveTransactionThrows() {
		ApplicationListener<ApplicationEvent> sender = declareMethodWithFallback();
		ApplicationEventPublisher events = (event) -> sender.onApplicationEvent((ApplicationEvent) event);
		assertThatIllegalStateException()
			.isThrownBy(() -> new TransactionalEventPublisher(events).publishEvent("hello")
				.contextWrite(TransactionContextManager.createTransactionContext())
				.block())
			.withMessageContaining("reactive transaction");
		assertThat(this.instance.runtime.backlog("mails").due()).isZero();
	}

	@Test
	void applicationWithReactiveTransactionsCannotHaveAnInbox() {
		this.instance.beans.registerBeanDefinition("reactive",
				new RootBeanDefinition(ReactiveTransactionManager.class));
		assertThatIllegalStateException().isThrownBy(this::declareMethodWithFallback)
			.withMessageContaining("ReactiveTransactionManager");
	}

	@Test
	void sendInATransactionOfAnotherManagerThrows() {
		Inbox<String> mails = this.instance.inboxes.atLeastOnce("mails", String.class,
				(mail) -> this.attempts.add(mail.attempt()));
		TransactionTemplate other = new TransactionTemplate(
				new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
		assertThatIllegalStateException()
			.isThrownBy(() -> other.executeWithoutResult((status) -> mails.send("ada", "hello")))
			.withMessageContainingAll("another database", "Spring Batch step without a transaction manager");
	}

	/** One thread runs all deliveries, so that what a refusal leaves on it would show. */
	private void assertThatTheMessageOutlastsAFullPool() {
		ExecutorService worker = Executors.newSingleThreadExecutor();
		try {
			CurrentShard.runFor(this.instance.shard, () -> {
				this.instance.transactions.executeWithoutResult(
						(status) -> CompletableFuture.runAsync(this.instance::runDueTasks, worker).join());
				return null;
			});
			assertThat(this.attempts).isEmpty();
			assertThat(this.instance.runtime.backlog("mails").due()).isOne();
			CompletableFuture.runAsync(() -> this.instance.runFor(A_WHILE), worker).join();
			assertThat(this.attempts).containsExactly(1);
		}
		finally {
			worker.shutdown();
		}
	}

	@SuppressWarnings("unchecked")
	private ApplicationListener<ApplicationEvent> declareMethodWithFallback() {
		ProxyFactory proxy = new ProxyFactory(new Mails());
		proxy.addAdvice((MethodInterceptor) (call) -> catchThrowable(call::proceed));
		TransactionManager manager = this.instance.transactions.getTransactionManager();
		proxy.addAdvice(new TransactionInterceptor(manager, new AnnotationTransactionAttributeSource(false)));
		this.instance.beans.registerSingleton("mails", proxy.getProxy());
		return (ApplicationListener<ApplicationEvent>) new InboxListenerFactory(this.instance.beans)
			.createApplicationListener("mails", Mails.class,
					ReflectionUtils.findMethod(Mails.class, "on", String.class, Delivery.class));
	}

	class Mails {

		@InboxListener(name = "mails")
		@Transactional
		void on(String text, Delivery<String> delivery) {
			ListenerTransactionTests.this.attempts.add(delivery.attempt());
		}

	}

}
