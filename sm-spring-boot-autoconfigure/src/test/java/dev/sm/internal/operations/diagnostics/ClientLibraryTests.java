package dev.sm.internal.operations.diagnostics;

import dev.sm.fixture.SourceTree;
import dev.sm.internal.start.StartFailureException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;

class ClientLibraryTests {

	/** Boot manages the versions of its own starters, and of Caffeine. */
	@ParameterizedTest
	@EnumSource
	void namesTheVersionThatIsTested(ClientLibrary library) {
		StartFailureException missing = library.missing("sm.coordination.type", "x",
				ClassLoader.getPlatformClassLoader());
		String named = missing.getAction().replaceFirst("Add (.*) to the dependencies.*", "$1");
		assertThat(named.split(" and ")).allSatisfy((coordinates) -> {
			String[] parts = coordinates.split(":");
			if (parts[0].equals("org.springframework.boot") || parts[1].equals("caffeine")) {
				assertThat(parts).hasSize(2);
			}
			else if (parts[0].equals("dev.sm")) {
				assertThat(SourceTree.ROOT.resolve("modules/" + parts[1] + "/pom.xml")).content()
					.contains("<version>" + parts[2] + "</version>");
			}
			else {
				assertThat(parts).hasSize(2);
				assertThat(coordinates).contains("spring-cloud-dependencies");
			}
		});
	}

	/** A class that was renamed would make its module seem to be missing. */
	@ParameterizedTest
	@EnumSource
	void isFoundWhereItIsPresent(ClientLibrary library) {
		assertThat(library.isPresent(getClass().getClassLoader())).isTrue();
	}

}
