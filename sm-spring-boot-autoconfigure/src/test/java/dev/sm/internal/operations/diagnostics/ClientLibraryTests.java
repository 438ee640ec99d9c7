package dev.sm.internal.operations.diagnostics;

import dev.sm.internal.start.StartFailureException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;

class ClientLibraryTests {

	/** Boot manages the versions of its own starters. */
	@ParameterizedTest
	@EnumSource
	void namesTheVersionThatIsTested(ClientLibrary library) {
		StartFailureException missing = library.missing("sm.coordination.type", "x");
		String named = missing.getAction().replaceFirst("Add (.*) to the dependencies.*", "$1");
		assertThat(named.split(" and ")).allSatisfy((coordinates) -> {
			String[] parts = coordinates.split(":");
			if (parts[0].equals("org.springframework.boot")) {
				assertThat(parts).hasSize(2);
			}
			else {
				assertThat(System.getProperty("java.class.path")).contains(parts[1] + "-" + parts[2] + ".jar");
			}
		});
	}

}
