package dev.sm.autoconfigure;

import java.util.Map;
import java.util.stream.Stream;

import dev.sm.autoconfigure.operations.SmConsoleAutoConfiguration;
import dev.sm.autoconfigure.operations.SmEventAutoConfiguration;
import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.autoconfigure.routing.SmCallsAutoConfiguration;
import dev.sm.internal.operations.console.ConsoleController;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;
import org.springframework.mock.env.MockEnvironment;

import static org.assertj.core.api.Assertions.assertThat;

/** A switch means the same to a condition and to the bound property. */
class SwitchTests {

	private static final String CONSOLE = "sm.console.enabled";

	/** YAML reads 0 and 1 as numbers. */
	static Stream<Object> on() {
		return Stream.of("on", "yes", "1", 1, "True ");
	}

	static Stream<Object> off() {
		return Stream.of("off", "no", "0", 0, "False ");
	}

	@ParameterizedTest
	@MethodSource("on")
	void eachWordForTrueEnables(Object value) {
		with(Map.of("sm.enabled", value, CONSOLE, value)).run((context) -> {
			assertThat(context).hasSingleBean(ConsoleController.class);
			assertThat(context.getBean(SmProperties.class).console().enabled()).isTrue();
		});
	}

	@ParameterizedTest
	@MethodSource("off")
	void eachWordForFalseDisables(Object value) {
		with(Map.of(CONSOLE, value)).run((context) -> {
			assertThat(context).doesNotHaveBean(ConsoleController.class);
			assertThat(context.getBean(SmProperties.class).console().enabled()).isFalse();
		});
		with(Map.of("sm.enabled", value)).run((context) -> assertThat(context).doesNotHaveBean(SmProperties.class));
	}

	@ParameterizedTest
	@ValueSource(strings = { "", " ", "flase", "2", "${UNSET}" })
	void anyOtherValueFailsTheStartup(String value) {
		for (String name : new String[] { "sm.enabled", CONSOLE, "sm.jobs.enabled" }) {
			with(Map.of(name, value))
				.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("under '" + name + "'"));
		}
	}

	@Test
	void emptyValueDoesNotPutCachesOnAPool() {
		MockEnvironment environment = new MockEnvironment().withProperty("sm.cache.spring.enabled", "");
		assertThat(SettingsBinder.get(environment).bindOrCreate("sm", SmProperties.class).cache().spring().enabled())
			.isNull();
		assertThat(SmSpringCacheAutoConfiguration.isEnabled(environment)).isFalse();
		assertThat(SmSpringCacheAutoConfiguration.isEnabled(environment.withProperty("sm.cache.spring.pool", "p")))
			.isTrue();
	}

	private static WebApplicationContextRunner with(Map<String, Object> properties) {
		return new WebApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmEventAutoConfiguration.class,
					SmCallsAutoConfiguration.class, SmConsoleAutoConfiguration.class))
			.withPropertyValues("sm.peers.port=-1")
			.withInitializer((context) -> context.getEnvironment()
				.getPropertySources()
				.addFirst(new MapPropertySource("switches", properties)));
	}

}
