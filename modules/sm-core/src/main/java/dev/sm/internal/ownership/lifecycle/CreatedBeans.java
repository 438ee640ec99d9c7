package dev.sm.internal.ownership.lifecycle;

import java.util.Arrays;
import java.util.List;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Finds the beans of a type that already exist, without creating lazy ones. Creating the
 * default cache pool, for example, would open connections in an application that never
 * uses it.
 */
public final class CreatedBeans {

	private CreatedBeans() {
	}

	public static <T> List<T> of(ConfigurableListableBeanFactory beans, Class<T> type) {
		return Arrays.stream(beans.getBeanNamesForType(type, false, false))
			.filter(beans::containsSingleton)
			.map((name) -> beans.getBean(name, type))
			.toList();
	}

}
