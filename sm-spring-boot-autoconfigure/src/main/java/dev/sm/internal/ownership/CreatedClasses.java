package dev.sm.internal.ownership;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * The classes of all objects that a bean factory initializes. A search among its beans
 * misses some: inner beans, objects from {@code createBean}, and lazy beans that declare
 * another type. Thread-safe.
 */
public final class CreatedClasses implements BeanPostProcessor {

	public static final String BEAN = "smCreatedClasses";

	private final Map<Class<?>, String> names = new ConcurrentHashMap<>();

	private final List<BiConsumer<Class<?>, String>> checks = new CopyOnWriteArrayList<>();

	/**
	 * Checks the classes of later objects, and of earlier ones if the factory has this
	 * bean.
	 * @param check takes a class and the name of an object, and throws to refuse it
	 */
	public static void check(ConfigurableBeanFactory beans, BiConsumer<Class<?>, String> check) {
		CreatedClasses created = (CreatedClasses) beans.getSingleton(BEAN);
		if (created == null) {
			created = new CreatedClasses();
			beans.addBeanPostProcessor(created);
		}
		created.checks.add(check);
		created.names.forEach(check);
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String name) {
		Class<?> type = ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(bean));
		if (!this.names.containsKey(type)) {
			// some libraries initialize objects without a name
			String text = String.valueOf(name);
			this.checks.forEach((check) -> check.accept(type, text));
			this.names.put(type, text);
		}
		return bean;
	}

}
