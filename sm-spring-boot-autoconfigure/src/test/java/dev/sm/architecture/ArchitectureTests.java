package dev.sm.architecture;

import java.util.regex.Pattern;
import java.util.stream.Stream;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Holds the rooms of {@code design/architecture.md}.
 */
@Tag("full")
class ArchitectureTests {

	private static final Pattern TEST_CODE = Pattern
		.compile(".*(sm-test-support|sm-spring-boot-starter-test|-tests\\.jar).*");

	private static final JavaClasses CLASSES = new ClassFileImporter()
		.withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
		.withImportOption((location) -> !location.matches(TEST_CODE))
		.importPackages("dev.sm");

	static Stream<Arguments> rules() {
		return new ArchitectureRules().byName()
			.entrySet()
			.stream()
			.map((rule) -> Arguments.of(rule.getKey(), rule.getValue()));
	}

	@ParameterizedTest(name = "{0}")
	@MethodSource("rules")
	void holds(String name, ArchRule rule) {
		rule.check(CLASSES);
	}

}
