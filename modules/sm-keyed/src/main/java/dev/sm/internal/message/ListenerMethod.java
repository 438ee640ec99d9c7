package dev.sm.internal.message;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

import dev.sm.internal.fence.DeclaredTransactions;
import dev.sm.internal.message.table.MessageDatabase;
import dev.sm.message.Delivery;
import dev.sm.message.InboxListener;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.event.EventListener;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.config.TransactionManagementConfigUtils;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * An {@link InboxListener} method of one bean. Creating it checks the method's signature
 * and annotations. Thread-safe.
 */
public final class ListenerMethod {

	private final ConfigurableListableBeanFactory beans;

	private final String beanName;

	private final Class<?> beanType;

	private final Method method;

	/** The method as the bean's proxy has it, which may be that of an interface. */
	private final Method invocable;

	private final InboxListener annotation;

	private final Class<?> eventType;

	private final @Nullable KeyExpression key;

	ListenerMethod(ConfigurableListableBeanFactory beans, String beanName, Class<?> beanType, Method invocable) {
		this.beans = beans;
		this.beanName = beanName;
		this.beanType = beanType;
		this.method = AopUtils.getMostSpecificMethod(invocable, beanType);
		this.invocable = invocable;
		this.annotation = Objects
			.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(this.method, InboxListener.class));
		require(beans.isSingleton(beanName), "belongs to no singleton. Move it to a singleton bean");
		this.eventType = checkSignature();
		checkFormerAnnotations();
		if (isTransactional()) {
			checkTransaction();
		}
		this.key = this.annotation.key().isEmpty() ? null
				: new KeyExpression(this.annotation.key(), this.method, this.eventType);
		ReflectionUtils.makeAccessible(invocable);
	}

	/** Returns the class of the first parameter. */
	private Class<?> checkSignature() {
		int count = this.method.getParameterCount();
		boolean takesDelivery = count == 2 && this.method.getParameterTypes()[1] == Delivery.class;
		require(this.method.getReturnType() == void.class && (count == 1 || takesDelivery),
				"has a wrong signature. Let it return void, and take the event and optionally its Delivery");
		Class<?> event = parameter(0).toClass();
		require(event != Object.class && !event.isPrimitive() && event.getTypeParameters().length == 0,
				"takes a " + event.getName() + ". Use an event class without type parameters, such as a record");
		require(count == 1 || parameter(1).getGeneric().toClass().isAssignableFrom(event),
				"takes the Delivery of another type. Make it a Delivery<" + event.getSimpleName() + ">");
		return event;
	}

	private ResolvableType parameter(int index) {
		return ResolvableType.forMethodParameter(this.method, index, this.beanType);
	}

	/**
	 * Refuses what is left from a former kind of listener, and would lose or repeat work
	 * in silence.
	 */
	private void checkFormerAnnotations() {
		require(MergedAnnotations.from(this.method)
			.stream(EventListener.class)
			.allMatch((each) -> each.getRoot().getType() == InboxListener.class),
				"has a second listener annotation, which would be ignored. Remove that one");
		require(!AnnotatedElementUtils.hasAnnotation(this.method, Async.class)
				&& !AnnotatedElementUtils.hasAnnotation(this.beanType, Async.class),
				"is @Async, so its event would be deleted before the work is done. Remove @Async");
	}

	private void checkTransaction() {
		TransactionDefinition transaction = DeclaredTransactions.find(this.method, this.beanType);
		if (transaction == null) {
			throw new IllegalStateException(describe("is neither @Transactional nor says transactional = false. Keep "
					+ "what the method had: Modulith's @ApplicationModuleListener included a transaction, so add "
					+ "@Transactional. @Async did not, so set transactional = false"));
		}
		require(DeclaredTransactions.beginsWriting(transaction),
				"begins no transaction that could delete its event (" + transaction + "). If it writes, give it a "
						+ "plain @Transactional, and otherwise set transactional = false");
		require(!Modifier.isFinal(this.invocable.getModifiers()) && !Modifier.isStatic(this.invocable.getModifiers()),
				"is final or static, so Spring ignores its @Transactional. Remove that modifier");
	}

	/**
	 * Adds sm's advice to the bean's proxy, directly after Spring's for transactions. An
	 * advisor bean could not ask for that place, because Spring's has the lowest order.
	 * @return {@code null} if the bean has no advice for transactions, such as a mock
	 */
	@Nullable TransactionAdvice addTransactionAdvice(MessageDatabase database) {
		require(!this.beans.containsBean(TransactionManagementConfigUtils.TRANSACTION_ASPECT_BEAN_NAME),
				"gets its transaction from AspectJ's weaver, and sm can only join that of a proxy. "
						+ "Set transactional = false");
		Object bean = this.beans.getBean(this.beanName);
		while (bean instanceof Advised proxy) {
			Advisor[] advisors = proxy.getAdvisors();
			for (int i = advisors.length - 1; i >= 0; i--) {
				TransactionAttribute transaction = transactionOf(advisors[i]);
				if (transaction != null) {
					checkManager(transaction.getQualifier(), database);
					TransactionAdvice advice = new TransactionAdvice(toString(), transaction);
					// Guarantee M11: in this position, the delete joins the transaction
					// that the method declares, and the order of all other advice is
					// unchanged.
					proxy.addAdvisor(i + 1, new ThisMethodAdvisor(advice));
					return advice;
				}
			}
			// a target that is replaced, as with @RefreshScope, would lose the advice
			bean = AopProxyUtils.getSingletonTarget(proxy);
			require(bean != null, "belongs to a scoped bean. Move it to a singleton bean");
		}
		return null;
	}

	private @Nullable TransactionAttribute transactionOf(Advisor advisor) {
		if (advisor.getAdvice() instanceof TransactionInterceptor interceptor
				&& interceptor.getTransactionAttributeSource() != null) {
			return interceptor.getTransactionAttributeSource().getTransactionAttribute(this.method, this.beanType);
		}
		return null;
	}

	private void checkManager(@Nullable String qualifier, MessageDatabase database) {
		if (StringUtils.hasText(qualifier)) {
			PlatformTransactionManager manager = BeanFactoryAnnotationUtils.qualifiedBeanOfType(this.beans,
					PlatformTransactionManager.class, qualifier);
			require(database.isInDatabaseOf(manager), "uses the transaction manager '" + qualifier
					+ "', and its events are in the database of the primary one. Set transactional = false");
		}
	}

	private void require(boolean condition, String problem) {
		Assert.state(condition, () -> describe(problem));
	}

	/** Returns an error message about this method. */
	String describe(String problem) {
		return "The @InboxListener " + this + " " + problem;
	}

	String inboxName() {
		return Objects.requireNonNull(this.beans.resolveEmbeddedValue(this.annotation.name()));
	}

	boolean isTransactional() {
		return this.annotation.transactional();
	}

	Class<?> eventType() {
		return this.eventType;
	}

	String keyOf(Object event) {
		return (this.key != null) ? this.key.keyOf(event) : UUID.randomUUID().toString();
	}

	/** Calls the method through all advice of its bean. */
	void invoke(Delivery<Object> delivery) {
		Object[] arguments = Arrays.copyOf(new Object[] { delivery.message(), delivery },
				this.method.getParameterCount());
		ReflectionUtils.invokeMethod(this.invocable, this.beans.getBean(this.beanName), arguments);
	}

	@Override
	public String toString() {
		return ClassUtils.getQualifiedMethodName(this.method);
	}

	@SuppressWarnings("serial")
	private final class ThisMethodAdvisor extends StaticMethodMatcherPointcutAdvisor {

		ThisMethodAdvisor(TransactionAdvice advice) {
			super(advice);
		}

		@Override
		public boolean matches(Method candidate, Class<?> targetClass) {
			return AopUtils.getMostSpecificMethod(candidate, ListenerMethod.this.beanType)
				.equals(ListenerMethod.this.method);
		}

	}

}
