package dev.sm.internal.handler;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.handler.ShardHandler;
import dev.sm.internal.ownership.ApplicationClasses;
import dev.sm.internal.start.SettingText;
import dev.sm.job.ShardScheduled;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.ReflectionUtils.MethodFilter;
import org.springframework.util.StringUtils;

/**
 * Finder for the beans with {@link ShardHandler}, which also reads their annotation.
 */
final class ShardHandlerBeans {

	private final ConfigurableListableBeanFactory factory;

	ShardHandlerBeans(ConfigurableListableBeanFactory factory) {
		this.factory = factory;
	}

	Set<String> names() {
		Set<String> names = new TreeSet<>();
		for (String name : this.factory.getBeanNamesForAnnotation(ShardHandler.class)) {
			names.add(withoutScope(name));
		}
		addProxied(names);
		names.removeIf(ScopedProxyUtils::isScopedTarget);
		return names;
	}

	/** Returns the name of the proxy if the bean is the target of a scoped one. */
	private static String withoutScope(String name) {
		return ScopedProxyUtils.isScopedTarget(name) ? ScopedProxyUtils.getOriginalBeanName(name) : name;
	}

	/**
	 * Fails if a bean that is no handler has a method of one. A job would run for the
	 * fixed shards, in place of those that the method names.
	 */
	void refuseStrayMethods(Set<String> handlers) {
		Set<String> names = new TreeSet<>(List.of(this.factory.getBeanNamesForType(Object.class, true, false)));
		names.removeIf((name) -> handlers.contains(withoutScope(name)));
		for (String name : names) {
			Object bean = this.factory.getSingleton(name);
			Class<?> type = (bean != null) ? type(bean) : this.factory.getType(name, false);
			if (type != null) {
				refuse(ClassUtils.getUserClass(type));
			}
		}
	}

	private static void refuse(Class<?> type) {
		if (ApplicationClasses.mayBeApplicationClass(type)) {
			ReflectionUtils.doWithMethods(type, (method) -> refuse(type, method));
			for (Class<?> implemented : ClassUtils.getAllInterfacesForClassAsSet(type)) {
				ReflectionUtils.doWithMethods(implemented, (method) -> refuse(type, method));
			}
		}
	}

	private static void refuse(Class<?> type, Method method) {
		for (HandlerEvent event : HandlerEvent.values()) {
			if (event.isDirectlyOn(method)) {
				boolean hasJobs = ReflectionUtils.getUniqueDeclaredMethods(type,
						(other) -> AnnotatedElementUtils.hasAnnotation(other, ShardScheduled.class)).length > 0;
				throw new InvalidShardHandlerException(type, null,
						"must have @ShardHandler, or sm never calls its " + event + " method '" + method.getName() + "'"
								+ (hasJobs ? ", and its @ShardScheduled methods would run without it" : ""));
			}
		}
	}

	Object bean(String name) {
		for (String each : List.of(name, ScopedProxyUtils.getTargetBeanName(name))) {
			BeanDefinition definition = this.factory.containsBeanDefinition(each)
					? this.factory.getMergedBeanDefinition(each) : null;
			if (definition != null && !definition.isSingleton()) {
				checkScope(Objects.requireNonNull(this.factory.getType(each)), definition.getScope());
			}
		}
		return this.factory.getBean(name);
	}

	/**
	 * Allows only Spring Cloud's refresh scope, and only for a handler without a drop.
	 */
	private static void checkScope(Class<?> type, @Nullable String scope) {
		String rule = "must be a singleton (its scope was '" + scope + "'), or ";
		if (!"refresh".equals(scope)) {
			throw new InvalidShardHandlerException(type, null, rule + "other beans never see the object that sm calls");
		}
		if (!MethodIntrospector.selectMethods(type, (MethodFilter) HandlerEvent.DROP::isOn).isEmpty()) {
			throw new InvalidShardHandlerException(type, null, rule
					+ "after a refresh, sm would call @OnShardDrop on a new object, "
					+ "and the work that the former one has started would go on. Move the refreshed settings to another bean");
		}
	}

	Class<?> type(Object bean) {
		return AopProxyUtils.ultimateTargetClass(bean);
	}

	String service(String name, Class<?> type, String defaultService) {
		ShardHandler annotation = AnnotatedElementUtils.findMergedAnnotation(type, ShardHandler.class);
		// a scoped proxy does not know the @Bean method of its target
		String target = ScopedProxyUtils.getTargetBeanName(name);
		String declared = this.factory.containsBeanDefinition(target) ? target : name;
		if (annotation == null) {
			annotation = this.factory.findAnnotationOnBean(declared, ShardHandler.class);
		}
		else if (hasAnnotatedBeanMethod(declared)) {
			throw new InvalidShardHandlerException(type, null,
					"has @ShardHandler on both its class and its @Bean method. "
							+ "Remove it from the class, or component scanning ignores the method's conditions");
		}
		String service = (annotation != null) ? this.factory.resolveEmbeddedValue(annotation.service()) : null;
		if (service != null && service.contains("#{")) {
			throw new InvalidShardHandlerException(type, null,
					"must name its service with a text or a ${...} placeholder (was the expression '" + service + "')");
		}
		return StringUtils.hasText(service) ? SettingText.read(service) : defaultService;
	}

	private boolean hasAnnotatedBeanMethod(String name) {
		return this.factory.containsBeanDefinition(name)
				&& this.factory.getBeanDefinition(name) instanceof AnnotatedBeanDefinition definition
				&& definition.getFactoryMethodMetadata() != null
				&& definition.getFactoryMethodMetadata().isAnnotated(ShardHandler.class.getName());
	}

	/**
	 * Adds singletons behind a JDK proxy. For these, the bean factory only knows the type
	 * of the proxy, which lacks the annotations of the class.
	 */
	private void addProxied(Set<String> names) {
		for (String name : this.factory.getSingletonNames()) {
			Object singleton = this.factory.getSingleton(name);
			if (AopUtils.isJdkDynamicProxy(singleton) && singleton != null
					&& AnnotatedElementUtils.hasAnnotation(type(singleton), ShardHandler.class)) {
				names.add(name);
			}
		}
	}

}
