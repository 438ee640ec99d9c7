package dev.sm.autoconfigure;

import java.util.stream.Stream;

import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.context.annotation.Bean;

import static org.assertj.core.api.Assertions.assertThat;

/** An application may give its beans any name that does not begin with {@code sm}. */
@Tag("full")
class BeanNamesTests {

	@Test
	void onlyNamesThatSpringFixesLackThePrefix() {
		Stream<String> names = new ClassFileImporter().withImportOption(new ImportOption.DoNotIncludeTests())
			.importPackagesOf(SmAutoConfiguration.class)
			.stream()
			.flatMap((type) -> type.getMethods().stream())
			.filter((method) -> method.isAnnotatedWith(Bean.class))
			.flatMap(BeanNamesTests::names);
		assertThat(names).filteredOn((name) -> !name.matches("sm[A-Z].*"))
			.containsExactlyInAnyOrder("redisHealthContributor", "reactorServiceInstanceLoadBalancer");
	}

	private static Stream<String> names(JavaMethod method) {
		Bean bean = method.getAnnotationOfType(Bean.class);
		String[] names = (bean.name().length > 0) ? bean.name() : bean.value();
		return (names.length > 0) ? Stream.of(names) : Stream.of(method.getName());
	}

}
