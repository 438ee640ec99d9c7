package dev.sm.internal.call;

import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

import dev.sm.json.ValueMapper;
import dev.sm.routing.ShardRouter;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.util.ClassUtils;

/** All keyed methods of an application. Immutable. */
public final class KeyedMethods {

	/** The bean that a test's context has if the test replaces beans. */
	private static final String TEST_OVERRIDES = "org.springframework.test.context.bean.override.internalBeanOverrideRegistry";

	final CallContext context;

	final ValueMapper mapper;

	private final Map<String, KeyedMethod> byId = new HashMap<>();

	/** The keyed methods of each bean, by the proxy that the application calls. */
	private final IdentityHashMap<Object, Map<Method, KeyedMethod>> byProxy = new IdentityHashMap<>();

	/**
	 * @param hasFixedShards whether a service hashes keys to a fixed number of shards;
	 * otherwise a key is the id of its shard
	 * @param beans is searched for the {@code ThreadLocalAccessor}s whose values are sent
	 * with each call
	 * @throws InvalidKeyedMethodException if the values of a method are not serializable,
	 * or its bean is not behind the proxy
	 */
	public KeyedMethods(List<KeyedDeclaration> declarations, ShardRouter router, Predicate<String> hasFixedShards,
			ValueMapper mapper, ListableBeanFactory beans) {
		this.mapper = mapper;
		this.context = new CallContext(beans, mapper);
		// All methods of a bean share one owner-side proxy. @ConcurrencyLimit counts per
		// proxy, so one for each method would multiply a limit on the class.
		Map<String, @Nullable Object> targets = new HashMap<>();
		for (KeyedDeclaration declaration : declarations) {
			Object target = targets.computeIfAbsent(declaration.beanName(),
					(name) -> KeyedMethodAdvisor.splitAdvice(declaration.bean()));
			if (target == null) {
				if (isMock(declaration.bean(), beans)) {
					continue;
				}
				throw new InvalidKeyedMethodException(declaration.method(),
						"would run where it is called, because the bean '" + declaration.beanName()
								+ "' is not behind sm's proxy",
						"Let Spring create the bean. If a BeanPostProcessor depends on it, inject it there with @Lazy.");
			}
			boolean mapped = !declaration.annotation().shardId() && hasFixedShards.test(declaration.service());
			KeyedMethod method = new KeyedMethod(declaration, target,
					mapped ? router.forService(declaration.service())::shardFor : UnaryOperator.identity(),
					this.mapper);
			if (this.byId.put(method.id(), method) != null) {
				throw new InvalidKeyedMethodException(declaration.method(), "is not the only " + method.id(),
						"Rename one of them.");
			}
			this.byProxy.computeIfAbsent(declaration.bean(), (bean) -> new HashMap<>())
				.put(declaration.method(), method);
		}
	}

	/** Spring puts no proxy around a {@code @MockitoBean} or a {@code @TestBean}. */
	private static boolean isMock(Object bean, ListableBeanFactory beans) {
		try {
			return beans.containsBean(TEST_OVERRIDES)
					|| (Boolean) ClassUtils.forName("org.mockito.internal.util.MockUtil", null)
						.getMethod("isMock", Object.class)
						.invoke(null, bean);
		}
		catch (ReflectiveOperationException ex) {
			// the application has no Mockito
			return false;
		}
	}

	@Nullable KeyedMethod withId(String id) {
		return this.byId.get(id);
	}

	KeyedMethod of(MethodInvocation invocation) {
		Map<Method, KeyedMethod> ofBean = this.byProxy.getOrDefault(((ProxyMethodInvocation) invocation).getProxy(),
				Map.of());
		KeyedMethod method = ofBean.get(invocation.getMethod());
		if (method == null && invocation.getThis() != null) {
			// a JDK proxy passes the interface's method, but the map has the class's
			method = ofBean
				.get(AopUtils.getMostSpecificMethod(invocation.getMethod(), invocation.getThis().getClass()));
		}
		if (method == null) {
			throw new IllegalStateException(
					"The keyed method " + ClassUtils.getQualifiedMethodName(invocation.getMethod())
							+ " was called on an object that is no singleton bean. Move it to one");
		}
		return method;
	}

}
