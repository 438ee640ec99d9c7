package dev.sm.autoconfigure;

import java.lang.reflect.Executable;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedStates;

import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.util.ReflectionUtils;

/**
 * Excludes the beans that get {@link Inboxes} or {@link KeyedStates} from lazy
 * initialization. Otherwise only an instance that sends would declare their inboxes, and
 * the owner of the key would deliver nothing. The checks at startup would also miss their
 * states.
 */
final class EagerInboxes implements LazyInitializationExcludeFilter {

	private final ConfigurableListableBeanFactory beans;

	EagerInboxes(ConfigurableListableBeanFactory beans) {
		this.beans = beans;
	}

	@Override
	public boolean isExcluded(String name, BeanDefinition definition, Class<?> type) {
		try {
			return Inbox.class.isAssignableFrom(type)
					|| injectableTypes(name, type).stream().anyMatch(EagerInboxes::declares);
		}
		catch (IllegalStateException | TypeNotPresentException | LinkageError ex) {
			// a library's class may name optional classes that are missing
			return false;
		}
	}

	/** Returns the types of a bean's fields, and of all parameters that may feed it. */
	private List<Type> injectableTypes(String name, Class<?> type) {
		List<Executable> executables = new ArrayList<>(List.of(type.getDeclaredConstructors()));
		ReflectionUtils.doWithMethods(type, executables::add);
		if (this.beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition merged
				&& merged.getResolvedFactoryMethod() != null) {
			executables.add(merged.getResolvedFactoryMethod());
		}
		List<Type> types = new ArrayList<>();
		executables.forEach((each) -> types.addAll(List.of(each.getGenericParameterTypes())));
		ReflectionUtils.doWithFields(type, (field) -> types.add(field.getGenericType()));
		return types;
	}

	/** Also accepts a wrapper, such as {@code ObjectProvider<Inboxes>}. */
	private static boolean declares(Type type) {
		return type == Inboxes.class || type == KeyedStates.class || (type instanceof ParameterizedType wrapper
				&& Stream.of(wrapper.getActualTypeArguments()).anyMatch(EagerInboxes::declares));
	}

}
