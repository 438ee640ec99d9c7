package dev.sm.internal.keyed.sql;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class RowHashTests {

	@Test
	void keyHasTheHashUnderWhichVersionOneStoredItsRows() {
		assertThat(RowHash.of("Zoë 🛒")).isEqualTo("2b1b37adad1b12b6c73b0257a034a585b223dad7ba09898030125916c2643c60");
	}

}
