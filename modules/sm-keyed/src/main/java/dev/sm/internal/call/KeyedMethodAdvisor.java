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

	/**
	 * Just before advice with the default order, the lowest, such as that of
	 * transactions. So that advice runs at the owner.
	 */
	private static final int ORDER = Ordered.LOWEST_PRECEDENCE - 1000;

	/**
	 * @param calls is asked at each invocation, because Spring creates advisors before
	 * the beans that calls need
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
	static @Nullable Object splitAdvice(Object bean) {
		Advisor[] advisors = (bean instanceof Advised advised) ? advised.getAdvisors() : new Advisor[0];
		KeyedMethodAdvisor keyed = CollectionUtils.findValueOfType(List.of(advisors), KeyedMethodAdvisor.class);
		return (keyed != null) ? keyed.splitAdvice((Advised) bean, advisors) : null;
	}

	private Object splitAdvice(Advised bean, Advisor[] advisors) {
		// Spring adds the advisors for resilience and validation without regard to order,
		// so move them, for keyed methods only. @Retryable belongs at the owner: at the
		// caller it would repeat a call that may have run. Validation belongs at the
		// caller: at the owner it would throw violations that cannot be sent back.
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
		// AspectJ aspects fail without this advisor, which gives them their join point
		atOwner.addAdvisor(ExposeInvocationInterceptor.ADVISOR);
		Stream.of(bean.getAdvisors()).skip(bean.indexOf(this) + 1).forEach(atOwner::addAdvisor);
		return atOwner.getProxy(bean.getClass().getClassLoader());
	}

	/** Returns a copy of an advisor that applies only to the given methods. */
	private static Advisor restrict(PointcutAdvisor advisor, MethodMatcher methods) {
		return new DefaultPointcutAdvisor(new ComposablePointcut(advisor.getPointcut()).intersection(methods),
				advisor.getAdvice());
	}

}
