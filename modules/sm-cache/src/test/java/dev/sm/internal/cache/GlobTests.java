package dev.sm.internal.cache;

import java.nio.charset.StandardCharsets;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Patterns of keys.
 */
class GlobTests {

	@ParameterizedTest
	@CsvSource(delimiter = ' ', textBlock = """
			books::* books:: books::1 books:1
			h?llo h hallo hllo
			*a*b '' xaxbab xaxba
			h[ae]llo h hello hillo
			h[^e]llo h hallo hello
			h[c-a] h hb hd
			h[\\]] h h] h\\
			a\\*b* a*b a*bc axbc
			a[b a ab abc
			a\\ a\\ a\\ a
			""")
	void matchesAsRedisDoes(String pattern, String prefix, String matching, String other) {
		Glob glob = new Glob(pattern.getBytes(StandardCharsets.UTF_8));
		assertThat(glob.prefix()).asString(StandardCharsets.UTF_8).isEqualTo(prefix);
		assertThat(glob.matches(matching.getBytes(StandardCharsets.UTF_8))).isTrue();
		assertThat(glob.matches(other.getBytes(StandardCharsets.UTF_8))).isFalse();
	}

}
