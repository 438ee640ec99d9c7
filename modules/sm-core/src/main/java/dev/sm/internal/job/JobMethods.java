package dev.sm.internal.job;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

import dev.sm.handler.ShardHandler;
import dev.sm.internal.ownership.ApplicationClasses;
import dev.sm.internal.start.SettingText;
import dev.sm.job.JobRun;
import dev.sm.job.ShardScheduled;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.ReflectionUtils.MethodFilter;
import org.springframework.util.StringUtils;

/** Finds the methods with {@link ShardScheduled} on the beans of a bean factory. */
public final class JobMethods {

	private final ConfigurableListableBeanFactory beans;

	/** The classes of the beans that have such methods, by bean name. */
	private final Map<String, Class<?>> types = new LinkedHashMap<>();

	/**
	 * Inspects all beans without creating any. Call it when the singletons exist. The
	 * jobs of a lazy {@code @Bean} are found only if its declared return type has the
	 * annotated methods.
	 */
	public JobMethods(ConfigurableListableBeanFactory beans) {
		this.beans = beans;
		Set<String> names = new LinkedHashSet<>(List.of(beans.getBeanDefinitionNames()));
		names.addAll(List.of(beans.getSingletonNames()));
		// A FactoryBean can have jobs itself, apart from those of its product.
		names.addAll(List.of(beans.getBeanNamesForType(FactoryBean.class, false, false)));
		for (String name : names) {
			Class<?> type = type(name);
			if (type != null && !methods(type).isEmpty()) {
				this.types.put(name, type);
			}
		}
		names.forEach(this::addFactoryProduct);
	}

	/**
	 * Looks for jobs on the actual product of a {@link FactoryBean}, whose declared type
	 * may be an interface without them. It does so only if another bean depends on the
	 * product, because then it exists already and we create nothing early.
	 */
	private void addFactoryProduct(String name) {
		if (this.beans.getSingleton(name) instanceof FactoryBean<?> factory && factory.isSingleton()
				&& !isScopedProxyOrAbstract(name) && this.beans.getDependentBeans(name).length > 0) {
			Class<?> type = targetClass(this.beans.getBean(name));
			if (!methods(type).isEmpty()) {
				this.types.putIfAbsent(name, type);
			}
		}
	}

	private static Class<?> targetClass(Object bean) {
		return ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(bean));
	}

	private boolean isScopedProxyOrAbstract(String name) {
		return this.beans.containsBeanDefinition(ScopedProxyUtils.getTargetBeanName(name))
				|| (this.beans.containsBeanDefinition(name) && this.beans.getBeanDefinition(name).isAbstract());
	}

	/**
	 * Returns the name of the internal service that runs a service's single jobs, which
	 * run once among all instances. It has one shard for each such job.
	 */
	public static String singleJobsOf(String service) {
		return service + ".jobs";
	}

	private @Nullable Class<?> type(String name) {
		Object singleton = this.beans.getSingleton(name);
		if (singleton != null && !(singleton instanceof FactoryBean)) {
			return targetClass(singleton);
		}
		Class<?> type = isScopedProxyOrAbstract(name) ? null : this.beans.getType(name, false);
		return (type != null) ? ClassUtils.getUserClass(type) : null;
	}

	private static List<Method> methods(Class<?> type) {
		if (!ApplicationClasses.mayBeApplicationClass(type)
				|| !AnnotationUtils.isCandidateClass(type, ShardScheduled.class)) {
			return List.of();
		}
		MethodFilter annotated = (method) -> AnnotatedElementUtils.hasAnnotation(method, ShardScheduled.class);
		return MethodIntrospector.selectMethods(type, annotated)
			.stream()
			.sorted(Comparator.comparing(Method::toString))
			.toList();
	}

	boolean hasJobs() {
		return !this.types.isEmpty();
	}

	/**
	 * Creates the jobs, and their beans if these are lazy.
	 * @param defaultService the service of beans that name none
	 * @param zone the time zone of jobs that name none
	 * @param enabled whether this instance starts scheduled runs
	 * @throws InvalidJobException if one cannot work
	 */
	List<JobMethod> create(String defaultService, ZoneId zone, boolean enabled) {
		Map<String, Object> beans = new LinkedHashMap<>();
		// Create each job only once, even if two @Bean methods return the same object, or
		// both a proxy and its target are beans.
		Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
		this.types.forEach((name, type) -> {
			Object bean = bean(name, type);
			beans.put(name, bean);
			Object target = AopProxyUtils.getSingletonTarget(bean);
			while (target != null && seen.add(target)) {
				target = AopProxyUtils.getSingletonTarget(target);
			}
		});
		// Also leave out a lazy @Bean that returned null (Spring's NullBean).
		beans.values().removeIf((bean) -> bean.getClass().getName().endsWith("support.NullBean") || !seen.add(bean));
		List<JobMethod> jobs = new ArrayList<>();
		beans.forEach((name, bean) -> {
			Class<?> type = Objects.requireNonNull(this.types.get(name));
			// A job's default name must be unique, and the same on all instances. So use
			// the bean's name if its class is generated, or shared by several beans.
			boolean useClassName = !type.isAnonymousClass() && !type.isHidden() && !Proxy.isProxyClass(type)
					&& beans.keySet().stream().filter((each) -> type.equals(this.types.get(each))).count() == 1;
			for (Method method : methods(type)) {
				boolean single = Stream.of(method.getParameterTypes()).allMatch(JobRun.class::equals);
				Method invocable = invocable(bean, type, method);
				ShardScheduled annotation = annotation(method);
				String defaultName = (useClassName ? type.getSimpleName() : name) + "." + method.getName();
				String service = single ? singleJobsOf(defaultService) : service(name, type, defaultService);
				jobs.add(new JobMethod(bean, invocable, annotation, defaultName, service, this.beans, zone, enabled));
			}
		});
		return jobs;
	}

	private Object bean(String name, Class<?> type) {
		BeanDefinition definition = this.beans.containsBeanDefinition(name) ? this.beans.getMergedBeanDefinition(name)
				: null;
		if (definition == null || definition.isSingleton()) {
			return this.beans.getBean(name);
		}
		if ("refresh".equals(definition.getScope()) && ScopedProxyUtils.isScopedTarget(name)) {
			return this.beans.getBean(ScopedProxyUtils.getOriginalBeanName(name));
		}
		throw new InvalidJobException(methods(type).get(0), "is on the bean '" + name + "' of scope '"
				+ definition.getScope() + "', but a job needs one bean that is always there; move it to a singleton");
	}

	private String service(String name, Class<?> type, String defaultService) {
		ShardHandler handler = AnnotatedElementUtils.findMergedAnnotation(type, ShardHandler.class);
		handler = (handler != null) ? handler : this.beans.findAnnotationOnBean(name, ShardHandler.class);
		String service = (handler != null) ? this.beans.resolveEmbeddedValue(handler.service()) : null;
		return StringUtils.hasText(service) ? SettingText.read(service) : defaultService;
	}

	private static ShardScheduled annotation(Method method) {
		if (AnnotatedElementUtils.getAllMergedAnnotations(method, ShardScheduled.class).size() > 1) {
			throw new InvalidJobException(method, "has the annotation twice; give each schedule a method of its own");
		}
		return Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(method, ShardScheduled.class));
	}

	private static Method invocable(Object bean, Class<?> type, Method method) {
		if (MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY).isPresent(Scheduled.class)) {
			throw new InvalidJobException(method,
					"also has @Scheduled, which runs it on every instance; remove @Scheduled");
		}
		if (AnnotatedElementUtils.hasAnnotation(method, Async.class)
				|| AnnotatedElementUtils.hasAnnotation(type, Async.class)) {
			throw new InvalidJobException(method, "is @Async, so sm could neither wait for a run nor interrupt it; "
					+ "remove @Async, as each run has a thread of its own");
		}
		if (MergedAnnotations.from(method).isPresent("org.springframework.context.annotation.Bean")) {
			throw new InvalidJobException(method,
					"is a @Bean method, and sm would not run the bean that it returns; move @ShardScheduled to a method of that bean");
		}
		if (KotlinDetector.isSuspendingFunction(method)) {
			throw new InvalidJobException(method, "must not suspend; use runBlocking, or return a Mono");
		}
		int unproxyableModifiers = method.getModifiers()
				& (Modifier.PRIVATE | Modifier.STATIC | (AopUtils.isCglibProxy(bean) ? Modifier.FINAL : 0));
		if (unproxyableModifiers != 0 && AopUtils.isAopProxy(bean)) {
			throw new InvalidJobException(method,
					"must not be " + Modifier.toString(unproxyableModifiers) + ", since the bean is proxied");
		}
		try {
			Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
			ReflectionUtils.makeAccessible(invocable);
			return invocable;
		}
		catch (IllegalStateException ex) {
			throw new InvalidJobException(method, "must be on an interface of the bean, which has a JDK proxy", ex);
		}
	}

}
