package dev.sm.docs;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import dev.sm.fixture.SourceTree;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/** Compares versions and figures in the docs with the build that they come from. */
class DocsFactsTests {

	private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

	private static final String POM = read(ROOT.resolve("pom.xml"));

	@ParameterizedTest
	@CsvSource({ "ownership in simulation, test.simulation.seeds", "migrations in simulation, test.migration.seeds",
			"broadcasts in simulation, test.simulation.seeds", "replicated pools in simulation, test.replicas.seeds",
			"`getOrLoad` in simulation, test.loads.seeds" })
	void numbersOfSeedsAreThoseOfTheBuild(String row, String property) {
		Matcher seeds = Pattern.compile(Pattern.quote("| " + row) + "[^|]*\\| ([\\d,]+) seeds")
			.matcher(read(ROOT.resolve("design/architecture.md")));
		assertThat(seeds.find()).isTrue();
		assertThat(POM).contains("<" + property + ">" + seeds.group(1).replace(",", "") + "</");
	}

	@Test
	void everyPageIsInTheIndex() throws IOException {
		String index = read(ROOT.resolve("docs/README.md"));
		try (Stream<Path> pages = Files.list(ROOT.resolve("docs"))) {
			assertThat(pages.map((page) -> page.getFileName().toString())
				.filter((name) -> name.endsWith(".md") && !name.equals("README.md") && !name.equals("home.md")))
				.allMatch((name) -> index.contains("](" + name + ")"));
		}
	}

	@Test
	void everyGuaranteeNamesAFastTestFirstAndOnlyTestsThatExist() {
		Pattern test = Pattern.compile("\\(\\.\\./(\\S+Tests\\.java)\\)(?: `(\\w+)`)?");
		assertThat(guarantees("design")).isNotEmpty().allSatisfy((guarantee) -> {
			assertThat(guarantee).containsPattern(test);
			assertIsFastAndInAModule(test.matcher(guarantee).results().findFirst().orElseThrow());
			for (MatchResult link : test.matcher(guarantee).results().toList()) {
				String method = (link.group(2) != null) ? link.group(2) + "(" : "";
				assertThat(read(ROOT.resolve(link.group(1)))).contains("void " + method);
			}
		});
	}

	@Test
	void everyGuaranteeLinksToTheClassesThatCiteIt() {
		Map<String, Set<String>> citing = new TreeMap<>();
		for (Path file : SourceTree.libraryFolders("src/main/java").stream().flatMap(SourceTree::files).toList()) {
			for (String id : groups("Guarantee[\\s*/]+([A-Z]\\d+)", read(file))) {
				citing.computeIfAbsent(id, (absent) -> new TreeSet<>())
					.add(ROOT.relativize(file).toString().replace(File.separatorChar, '/'));
			}
		}
		Map<String, Set<String>> linked = new TreeMap<>();
		guarantees("design").forEach((guarantee) -> linked.put(id(guarantee),
				groups("\\(\\.\\./(\\S+/src/main/\\S+\\.java)\\)", guarantee)));
		assertThat(linked).isNotEmpty().isEqualTo(citing);
	}

	@Test
	void everyGuaranteeOfTheManualHasItsCodeAndTests() {
		assertThat(guarantees("docs").map(DocsFactsTests::id))
			.containsExactlyElementsOf(guarantees("design").map(DocsFactsTests::id).toList());
	}

	private static Stream<String> guarantees(String folder) {
		String page = read(ROOT.resolve(folder).resolve("guarantees.md"));
		return Stream.of(page.split("(?m)^- \\*\\*(?=[A-Z]\\d)")).skip(1);
	}

	private static String id(String guarantee) {
		return guarantee.substring(0, guarantee.indexOf('.'));
	}

	private static Set<String> groups(String regex, String text) {
		return Pattern.compile(regex)
			.matcher(text)
			.results()
			.map((match) -> match.group(1))
			.collect(Collectors.toSet());
	}

	private static void assertIsFastAndInAModule(MatchResult link) {
		assertThat(link.group(1)).startsWith("modules/");
		assertThat(link.group(2)).as("the method of %s", link.group(1)).isNotNull();
		String tagOnClass = "(?m)^@Tag";
		String tagOnMethod = "@Tag.*\\n(.+\\n)*.*void " + link.group(2) + "\\(";
		assertThat(read(ROOT.resolve(link.group(1)))).doesNotContainPattern(tagOnClass)
			.doesNotContainPattern(tagOnMethod);
	}

	private static String read(Path file) {
		try {
			return Files.readString(file);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

}
