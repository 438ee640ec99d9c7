package dev.sm.autoconfigure;

import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What others configure depends on the order of their auto-configurations, which must not
 * change when sm is added.
 */
class AutoConfigurationOrderTests {

	@Test
	void leavesTheOrderOfOthersAsItIs() {
		List<Class<?>> all = new ArrayList<>();
		for (String name : ImportCandidates.load(AutoConfiguration.class, getClass().getClassLoader())) {
			all.add(ClassUtils.resolveClassName(name, getClass().getClassLoader()));
		}
		List<Class<?>> others = all.stream().filter((type) -> !isOfSm(type)).toList();
		assertThat(others).hasSizeBetween(100, all.size() - 10);
		assertThat(ordered(all)).filteredOn((type) -> !isOfSm(type)).containsExactlyElementsOf(ordered(others));
	}

	private static List<Class<?>> ordered(List<Class<?>> types) {
		return List.of(Configurations.getClasses(AutoConfigurations.of(types.toArray(Class<?>[]::new))));
	}

	private static boolean isOfSm(Class<?> type) {
		return type.getName().startsWith("dev.sm.");
	}

}
