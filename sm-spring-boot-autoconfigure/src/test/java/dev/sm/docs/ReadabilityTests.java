package dev.sm.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Limits for the length of sentences in the documentation. ShedLock's README has 12 words
 * a sentence, and 4 % of its sentences have more than 25.
 */
class ReadabilityTests {

	private static final Path ROOT = Path.of("..");

	private static final int LONG = 25;

	/** Code, comments, tables, headings and images. */
	private static final Pattern NO_PROSE = Pattern
		.compile("(?ms)^\\s*```.*?^\\s*```|<!--.*?-->|^\\s*\\|[^\\n]*$|^#+ [^\\n]*$|!\\[[^]]*]\\([^)]*\\)");

	private static final Pattern BLOCKS = Pattern.compile("\\n\\s*\\n|\\n(?=\\s*(?:[-*>]|\\d+\\.)\\s)");

	private static final Pattern SENTENCES = Pattern.compile("(?<=[.!?])[\"')]*\\s+(?=[\"'(]?[A-Z0-9c])");

	private static final Pattern WORD = Pattern.compile("[A-Za-z0-9][\\w'./%-]*");

	private final List<Long> lengths = pages().flatMap(ReadabilityTests::lengths).toList();

	@Test
	void sentencesAreShort() {
		assertThat(this.lengths.stream().mapToLong(Long::longValue).average().orElseThrow()).isLessThan(14);
	}

	@Test
	void fewSentencesAreLong() {
		long many = this.lengths.stream().filter((length) -> length > LONG).count();
		assertThat((double) many / this.lengths.size()).isLessThan(0.06);
	}

	private static Stream<String> pages() {
		try (Stream<Path> pages = Files.list(ROOT.resolve("docs"))) {
			return Stream.concat(Stream.of(ROOT.resolve("README.md")), pages.toList().stream())
				.filter((page) -> page.toString().endsWith(".md") && !page.endsWith("troubleshooting.md"))
				.map(ReadabilityTests::read);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private static Stream<Long> lengths(String page) {
		String prose = NO_PROSE.matcher(page)
			.replaceAll("")
			.replaceAll("\\[([^]]*)]\\([^)]*\\)", "$1")
			.replaceAll("`[^`]+`", "code");
		return Arrays.stream(BLOCKS.split(prose))
			.flatMap(SENTENCES::splitAsStream)
			.map((sentence) -> WORD.matcher(sentence).results().count())
			.filter((words) -> words > 2);
	}

	private static String read(Path page) {
		try {
			return Files.readString(page);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

}
