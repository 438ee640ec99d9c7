package dev.sm.testkit;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/** {@link AutoConfigureInboxes} in a test that disables sm. */
class SwitchedOffInboxesTests {

	@ParameterizedTest
	@ValueSource(strings = { "false", "off", "0" })
	void eachWordForFalseLeavesOutTheInboxes(String value) {
		new ApplicationContextRunner().withPropertyValues("sm.enabled=" + value)
			.withUserConfiguration(TestInboxesConfiguration.class)
			.run((context) -> assertThat(context).doesNotHaveBean("smTestInboxes"));
	}

}
