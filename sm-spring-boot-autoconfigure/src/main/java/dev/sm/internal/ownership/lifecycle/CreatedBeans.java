package dev.sm.internal.ownership.lifecycle;

import java.util.Arrays;
import java.util.List;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Access to lazy beans that leaves them uncreated if nothing has used them yet. */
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
