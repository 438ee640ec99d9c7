package dev.sm.internal.keyed.sql;

import java.util.Locale;

import dev.sm.fixture.AwkwardIds;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class PortableNameTests {

	@Test
	void portableNamesDifferWhateverTheCollationIs() {
		assertThat(PortableName.of("device-7")).isEqualTo("device-7");
		assertThat(PortableName.of("Big Boiler")).matches("Big_Boiler~[0-9a-f]{32}");
		assertThat(AwkwardIds.ALL.stream().map((id) -> PortableName.of(id).toLowerCase(Locale.ROOT)))
			.doesNotHaveDuplicates()
			.allMatch((name) -> name.matches("[a-z0-9._~@+-]{0,199}[a-z0-9_-]"));
	}

}
