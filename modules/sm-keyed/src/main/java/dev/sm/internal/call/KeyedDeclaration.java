package dev.sm.internal.call;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

import dev.sm.call.ShardKey;
import dev.sm.internal.start.SettingText;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.stereotype.Component;
import org.springframework.util.ClassUtils;
import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * A method of a bean that has a {@link ShardKey}, as the application declares it.
 *
 * @param beanClass the class behind the bean's proxy
 * @param keyIndex the position of the parameter with the key
 * @param service the service of the keys, with default and placeholders resolved
 */
public record KeyedDeclaration(String beanName, Object bean, Class<?> beanClass, Method method, int keyIndex,
		ShardKey annotation, String service) {

	private static final Set<Class<?>> KEY_TYPES = Set.of(String.class, Long.class, Integer.class, Short.class,
			Byte.class, BigInteger.class, UUID.class);

	/** Caches the keyed methods of each class, with their key parameters. */
	private static final Map<Class<?>, Map<Method, KeyParameter>> METHODS_BY_CLASS = new ConcurrentReferenceHashMap<>();

	/**
	 * Finds the keyed methods of all beans, once the singletons exist.
	 * @throws InvalidKeyedMethodException if one cannot be called by key
	 */
	public static List<KeyedDeclaration> findIn(ConfigurableListableBeanFactory beans, String defaultService) {
		List<KeyedDeclaration> found = new ArrayList<>();
		for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
			Class<?> declared = AutoProxyUtils.determineTargetClass(beans, name);
			if (declared != null && !methodsOf(declared).isEmpty()) {
				// Inspect the instance, because a lazy bean may turn out to be of a
				// subclass of its declared type, with further keyed methods.
				Class<?> type = beans.isSingleton(name) ? AopProxyUtils.ultimateTargetClass(beans.getBean(name))
						: declared;
				methodsOf(type).forEach((method, key) -> found.add(of(beans, name, type, method, key, defaultService)));
			}
		}
		return found;
	}

	private static KeyedDeclaration of(ConfigurableListableBeanFactory beans, String name, Class<?> type, Method method,
			KeyParameter key, String defaultService) {
		if (!beans.isSingleton(name)) {
			throw new InvalidKeyedMethodException(method, "belongs to the bean '" + name + "', which is no singleton",
					"Move the method to a singleton bean.");
		}
		if ((method.getModifiers() & (Modifier.FINAL | Modifier.PRIVATE | Modifier.STATIC)) != 0) {
			throw new InvalidKeyedMethodException(method,
					"is " + Modifier.toString(method.getModifiers()) + ", so Spring's proxy cannot catch its calls",
					"Make it an instance method that is neither final nor private, and call it from another bean.");
		}
		Class<?> keyType = ClassUtils
			.resolvePrimitiveIfNecessary(ResolvableType.forMethodParameter(method, key.index(), type).toClass());
		if (!keyType.isEnum() && !KEY_TYPES.contains(keyType)) {
			throw new InvalidKeyedMethodException(method, "has a key of the type " + keyType.getTypeName(),
					"Put @ShardKey on a String, a whole number, a UUID or an enum.");
		}
		String service = beans.resolveEmbeddedValue(key.annotation().service());
		return new KeyedDeclaration(name, beans.getBean(name), ClassUtils.getUserClass(type), method, key.index(),
				key.annotation(), StringUtils.hasText(service) ? SettingText.read(service) : defaultService);
	}

	/**
	 * Returns the keyed methods of a class, each in its most specific form. An annotation
	 * on the method of an interface or a superclass counts too.
	 */
	static Map<Method, KeyParameter> methodsOf(Class<?> type) {
		// Most beans are Spring's own, and reading their methods would slow each start.
		// Spring skips the same classes when it looks for event listeners.
		if (type.getName().startsWith("org.springframework.")
				&& !AnnotatedElementUtils.hasAnnotation(type, Component.class)) {
			return Map.of();
		}
		return METHODS_BY_CLASS.computeIfAbsent(type, (same) -> findMethods(ClassUtils.getUserClass(type)));
	}

	private static Map<Method, KeyParameter> findMethods(Class<?> type) {
		Map<Method, KeyParameter> found = new HashMap<>();
		Stream.concat(Stream.of(type), ClassUtils.getAllInterfacesForClassAsSet(type).stream())
			.forEach((declaring) -> ReflectionUtils.doWithMethods(declaring, (method) -> {
				KeyParameter key = keyOf(method);
				if (key != null) {
					found.putIfAbsent(AopUtils.getMostSpecificMethod(method, type), key);
				}
			}, ReflectionUtils.USER_DECLARED_METHODS));
		return found;
	}

	private static @Nullable KeyParameter keyOf(Method method) {
		KeyParameter key = null;
		Parameter[] parameters = method.getParameters();
		for (int i = 0; i < parameters.length; i++) {
			ShardKey annotation = parameters[i].getAnnotation(ShardKey.class);
			if (annotation != null && key != null) {
				throw new InvalidKeyedMethodException(method, "has several keys, but can run at one owner only",
						"Leave @ShardKey on one parameter.");
			}
			key = (annotation != null) ? new KeyParameter(i, annotation) : key;
		}
		return key;
	}

	/** The position and the annotation of a method's {@link ShardKey} parameter. */
	record KeyParameter(int index, ShardKey annotation) {
	}

}
