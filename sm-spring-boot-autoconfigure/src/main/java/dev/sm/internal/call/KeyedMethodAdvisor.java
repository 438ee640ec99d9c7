package dev.sm.internal.call;

import java.lang.reflect.Method;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.Advisor;
import org.springframework.aop.MethodMatcher;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.ComposablePointcut;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.MethodMatchers;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.core.Ordered;
import org.springframework.util.CollectionUtils;

/**
 * Advisor that takes the calls of keyed methods to their owners. It divides a bean's
 * advice in two. What comes before it, such as method security, runs at the caller. What
 * comes after it, such as {@code @Transactional}, runs at the owner.
 */
@SuppressWarnings("serial")
public final class KeyedMethodAdvisor extends StaticMethodMatcherPointcutAdvisor {

	/** Just before the advice that has no order, as that of transactions has none. */
	private static final int ORDER = Ordered.LOWEST_PRECEDENCE - 1000;

	/**
	 * @param calls asked at each call, because advisors exist before all other beans
	 */
	public KeyedMethodAdvisor(Supplier<Calls> calls) {
		super((MethodInterceptor) (invocation) -> calls.get().invoke(invocation));
		setOrder(ORDER);
		setClassFilter((type) -> !KeyedDeclaration.methodsOf(type).isEmpty());
	}

	@Override
	public boolean matches(Method method, Class<?> targetClass) {
		return KeyedDeclaration.methodsOf(targetClass).containsKey(AopUtils.getMostSpecificMethod(method, targetClass));
	}

	/**
	 * Puts the advice of a bean's keyed methods on the right side of this advisor, and
	 * returns a proxy that has only the owner's side.
	 * @return {@code null} if the bean is no proxy with this advisor
	 */
	static @Nullable Object divide(Object bean) {
		Advisor[] advisors = (bean instanceof Advised advised) ? advised.getAdvisors() : new Advisor[0];
		KeyedMethodAdvisor keyed = CollectionUtils.findValueOfType(List.of(advisors), KeyedMethodAdvisor.class);
		return (keyed != null) ? keyed.divide((Advised) bean, advisors) : null;
	}

	private Object divide(Advised bean, Advisor[] advisors) {
		// Spring places these two kinds without looking at any order. At the caller,
		// @Retryable would repeat a call that may have run. At the owner, validation
		// would throw violations that cannot travel.
		for (int i = advisors.length - 1; i >= 0; i--) {
			boolean atCaller = bean.indexOf(advisors[i]) < bean.indexOf(this);
			String misplaced = atCaller ? "org.springframework.resilience." : "org.springframework.validation.";
			if (advisors[i] instanceof PointcutAdvisor advisor
					&& advisor.getAdvice().getClass().getName().startsWith(misplaced)) {
				bean.replaceAdvisor(advisor, restrict(advisor, MethodMatchers.negate(this)));
				bean.addAdvisor(bean.indexOf(this) + (atCaller ? 1 : 0), restrict(advisor, this));
			}
		}
		ProxyFactory atOwner = new ProxyFactory(bean.getProxiedInterfaces());
		atOwner.setTargetSource(bean.getTargetSource());
		atOwner.setProxyTargetClass(bean.isProxyTargetClass());
		// aspects find their join point through it
		atOwner.addAdvisor(ExposeInvocationInterceptor.ADVISOR);
		Stream.of(bean.getAdvisors()).skip(bean.indexOf(this) + 1).forEach(atOwner::addAdvisor);
		return atOwner.getProxy(bean.getClass().getClassLoader());
	}

	private static Advisor restrict(PointcutAdvisor advisor, MethodMatcher methods) {
		return new DefaultPointcutAdvisor(new ComposablePointcut(advisor.getPointcut()).intersection(methods),
				advisor.getAdvice());
	}

}
