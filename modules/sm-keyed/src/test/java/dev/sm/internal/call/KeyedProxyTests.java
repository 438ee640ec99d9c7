package dev.sm.internal.call;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.call.ShardKey;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.core.Ordered;
import org.springframework.resilience.annotation.RetryAnnotationBeanPostProcessor;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.security.authorization.method.AuthorizationManagerBeforeMethodInterceptor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

/** Which methods can be keyed, and on which side of a call their other advice runs. */
class KeyedProxyTests {

	private final AtomicInteger calls = new AtomicInteger();

	private final KeyedMethodAdvisor losesEachAnswer = new KeyedMethodAdvisor(() -> {
		this.calls.incrementAndGet();
		throw new OutcomeUnknownException("the answer was lost");
	});

	private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

	@Test
	void retryableMethodIsRepeatedAtItsOwnerAndNeverByItsCaller() {
		ProxyFactory factory = new ProxyFactory(new FailsOnce());
		factory.addAdvisor(this.losesEachAnswer);
		RetryAnnotationBeanPostProcessor retries = new RetryAnnotationBeanPostProcessor();
		retries.setBeanFactory(this.beans);
		FailsOnce atCaller = (FailsOnce) retries.postProcessAfterInitialization(factory.getProxy(), "shop");
		FailsOnce atOwner = (FailsOnce) KeyedMethodAdvisor.splitAdvice(atCaller);
		assertThatExceptionOfType(OutcomeUnknownException.class).isThrownBy(() -> atCaller.pay("ada"));
		assertThat(this.calls).hasValue(1);
		assertThatNoException().isThrownBy(() -> atOwner.pay("ada"));
	}

	@Test
	void callIsSentAfterItsAuthorizationAndBeforeItsTransactionBegins() {
		int orderOfTransactions = Ordered.LOWEST_PRECEDENCE;
		assertThat(this.losesEachAnswer.getOrder()).isStrictlyBetween(
				AuthorizationManagerBeforeMethodInterceptor.preAuthorize().getOrder(), orderOfTransactions);
	}

	@ParameterizedTest
	@ValueSource(classes = { FinalMethod.class, StaticMethod.class, TwoKeys.class, KeyWithoutAStableText.class })
	void methodThatCouldRunAtTheWrongInstanceFailsTheStart(Class<?> type) {
		assertStartFails(new RootBeanDefinition(type));
	}

	@Test
	void keyedMethodOfAPrototypeFailsTheStart() {
		RootBeanDefinition prototype = new RootBeanDefinition(FailsOnce.class);
		prototype.setScope(BeanDefinition.SCOPE_PROTOTYPE);
		assertStartFails(prototype);
	}

	private void assertStartFails(BeanDefinition bean) {
		this.beans.registerBeanDefinition("shop", bean);
		assertThatExceptionOfType(InvalidKeyedMethodException.class)
			.isThrownBy(() -> KeyedDeclaration.findIn(this.beans, KeyedBean.SERVICE));
	}

	static class FailsOnce {

		private final AtomicBoolean failed = new AtomicBoolean();

		@Retryable(delay = 0)
		void pay(@ShardKey String key) {
			if (!this.failed.getAndSet(true)) {
				throw new IllegalStateException("the bank is busy");
			}
		}

	}

	static class FinalMethod {

		final void pay(@ShardKey String key) {
		}

	}

	static class StaticMethod {

		static void pay(@ShardKey String key) {
		}

	}

	static class TwoKeys {

		void pay(@ShardKey String from, @ShardKey String to) {
		}

	}

	static class KeyWithoutAStableText {

		void pay(@ShardKey Object key) {
		}

	}

}
