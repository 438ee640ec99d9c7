package dev.sm.autoconfigure.properties;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Compares the reference page of properties with the code. With {@code -Ddocs.write=true}
 * it writes the page.
 */
class PropertiesPageTests {

	private static final Path PAGE = Path.of("../docs/properties.md");

	@Test
	void hasEveryPropertyWithItsDefaultAndDescription() throws IOException {
		String expected = PropertiesPage.write();
		if (Boolean.getBoolean("docs.write")) {
			Files.writeString(PAGE, expected);
		}
		assertThat(PAGE).as("run this test with -Ddocs.write=true to update it").hasContent(expected);
		assertThat(expected).doesNotContain("| null");
	}

}
