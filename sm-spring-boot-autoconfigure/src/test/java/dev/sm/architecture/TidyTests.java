package dev.sm.architecture;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import dev.sm.fixture.SourceTree;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Holds what no compiler holds: documentation of public types, and calls that tests must
 * not make. Runs over all modules of the source tree.
 */
class TidyTests {

	private static final Pattern PUBLIC_TYPE = Pattern
		.compile("(?m)^public (?:abstract |final |sealed |non-sealed )*(?:class|interface|record|enum|@interface) ");

	private static final Pattern DOCUMENTED_PUBLIC_TYPE = Pattern
		.compile("(?m)\\*/\\n(?:@(?:.|\\n(?!public ))*\\n)?" + PUBLIC_TYPE.pattern().substring(4));

	@Test
	void publicTypesAreDocumented() {
		assertThat(offenders(main(), (file) -> {
			String text = read(file);
			return PUBLIC_TYPE.matcher(text).find() && !DOCUMENTED_PUBLIC_TYPE.matcher(text).find();
		})).isEmpty();
	}

	@Test
	void nothingIsPrintedOrLeftUnfinished() {
		Pattern banned = Pattern.compile("System\\.(out|err)|printStackTrace|TO" + "DO|FIX" + "ME");
		assertThat(offenders(main(), (file) -> banned.matcher(read(file)).find())).isEmpty();
	}

	@Test
	void testsDoNotSleep() {
		Pattern banned = Pattern.compile("Thread\\.sleep\\(|TimeUnit\\.\\w+\\.sleep\\(|@Disa" + "bled");
		Stream<Path> support = SourceTree.files(SourceTree.ROOT.resolve("modules/sm-test-support/src"))
			.filter((file) -> name(file).endsWith(".java"));
		assertThat(offenders(Stream.concat(sources("src/test/java"), support),
				(file) -> !name(file).equals("ArchitectureRulesTests.java") && banned.matcher(read(file)).find()))
			.isEmpty();
	}

	/** The module path refuses such a package, and its private parts would cross jars. */
	@Test
	void noPackageLiesInTwoModules() {
		Stream<Path> packages = libraryAndTestKit().stream()
			.flatMap(
					(folder) -> SourceTree.files(folder).map((file) -> folder.relativize(file.getParent())).distinct());
		assertThat(packages).contains(Path.of("dev/sm/shard")).doesNotHaveDuplicates();
	}

	/** Otherwise a stack trace or a search would not say which class is meant. */
	@Test
	void noTwoTopLevelClassesShareAName() {
		Stream<String> names = libraryAndTestKit().stream().flatMap(SourceTree::files).map(TidyTests::name);
		assertThat(names.filter((name) -> !name.equals("package-info.java"))).contains("Shard.java")
			.doesNotHaveDuplicates();
	}

	private static List<Path> libraryAndTestKit() {
		List<Path> folders = new ArrayList<>(SourceTree.libraryFolders("src/main/java"));
		folders.add(SourceTree.ROOT.resolve("modules/sm-spring-boot-starter-test/src/main/java"));
		return folders;
	}

	private static List<String> offenders(Stream<Path> files, Predicate<Path> offends) {
		try (files) {
			return files.filter(offends).map(TidyTests::name).sorted().toList();
		}
	}

	private static Stream<Path> main() {
		return sources("src/main/java");
	}

	private static Stream<Path> sources(String folder) {
		return Stream
			.concat(SourceTree.libraryFolders(folder).stream(),
					Stream.of(SourceTree.ROOT.resolve("sample-app").resolve(folder)))
			.flatMap(SourceTree::files)
			.filter((file) -> file.toString().endsWith(".java"));
	}

	private static String read(Path file) {
		try {
			return Files.readString(file);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private static String name(Path file) {
		return file.getFileName().toString();
	}

}
