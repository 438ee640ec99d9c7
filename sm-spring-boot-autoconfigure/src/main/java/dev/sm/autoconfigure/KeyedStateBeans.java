package dev.sm.autoconfigure;

import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.stream.Stream;

import dev.sm.internal.ownership.ApplicationClasses;
import dev.sm.state.KeyedStates;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The beans that declare keyed states. They must exist before this instance tells the
 * others whether it has state.
 */
final class KeyedStateBeans {

	private KeyedStateBeans() {
	}

	/** Creates the lazy singletons that inject {@link KeyedStates}. */
	static void create(ConfigurableListableBeanFactory beans) {
		for (String name : beans.getBeanDefinitionNames()) {
			BeanDefinition bean = beans.getMergedBeanDefinition(name);
			if (bean.isSingleton() && !bean.isAbstract() && !beans.containsSingleton(name)) {
				Class<?> type = beans.getType(name, false);
				Method factory = (bean instanceof RootBeanDefinition root) ? root.getResolvedFactoryMethod() : null;
				if ((factory != null && takesStates(factory))
						|| (type != null && injectsStates(ClassUtils.getUserClass(type)))) {
					beans.getBean(name);
				}
			}
		}
	}

	private static boolean injectsStates(Class<?> type) {
		try {
			return ApplicationClasses.mayBeOne(type) && (Stream.of(type.getDeclaredConstructors())
				.anyMatch(KeyedStateBeans::takesStates)
					|| ReflectionUtils.findField(/* clazz= */ type, null, /* type= */ KeyedStates.class) != null
					|| Stream.of(ReflectionUtils.getAllDeclaredMethods(type))
						.anyMatch((method) -> takesStates(method) && method.isAnnotationPresent(Autowired.class)));
		}
		catch (NoClassDefFoundError | IllegalStateException ex) {
			// a lazy bean may name a library that is missing
			return false;
		}
	}

	private static boolean takesStates(Executable executable) {
		return Arrays.asList(executable.getParameterTypes()).contains(KeyedStates.class);
	}

}
