package dev.sm.system.launcher;

import java.io.File;
import java.net.URI;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.springframework.util.Assert;

/**
 * The command line of a Java process, with the JDK of this one.
 *
 * @param options those of the JVM
 * @param program a class path and a main class
 */
public record Jvm(List<String> options, List<String> program) {

	/** Runs a class with the class path of this process. */
	public static Jvm of(Class<?> main) {
		return of(main, (library) -> true);
	}

	/**
	 * Runs a class with a part of this class path, because Spring Boot configures each
	 * library that it finds.
	 * @param needed gets the file name of each entry
	 */
	public static Jvm of(Class<?> main, Predicate<String> needed) {
		Stream<Path> entries = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
			.filter((entry) -> needed.test(new File(entry).getName()))
			.map(Path::of);
		return of(entries, List.of(), main.getName());
	}

	private static Jvm of(Stream<Path> entries, List<String> options, String main) {
		// a class data archive works only for the jars that begin the class path
		String classPath = entries.sorted(Comparator.comparing((entry) -> entry.toFile().isDirectory()))
			.map(Path::toString)
			.collect(Collectors.joining(File.pathSeparator));
		return new Jvm(options, List.of("-cp", classPath, main));
	}

	/** Runs the jar of a Spring Boot application, with one more bean from this module. */
	public static Jvm of(Path jar, Class<?> bean) {
		Path classes = Path.of(URI.create(bean.getProtectionDomain().getCodeSource().getLocation().toString()));
		return of(Stream.of(jar.toAbsolutePath()),
				List.of("-Dloader.path=" + classes, "-Dspring.main.sources=" + bean.getName()),
				"org.springframework.boot.loader.launch.PropertiesLauncher");
	}

	/**
	 * Adds options for a small process that starts quickly, since several share the
	 * machine.
	 */
	public Jvm small() {
		return with("-Xmx256m", "-XX:MetaspaceSize=128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");
	}

	/** Adds options, which override earlier ones. */
	public Jvm with(String... more) {
		return new Jvm(Stream.concat(this.options.stream(), Stream.of(more)).toList(), this.program);
	}

	/** Returns the entries of this process's class path that an earlier sm replaces. */
	public static List<Path> presentSm() {
		return entries(System.getProperty("java.class.path")).stream()
			.filter((entry) -> entry.toString()
				.matches(".*/sm-(core|keyed|cache|backplane|spring-boot-autoconfigure)/.*"))
			.toList();
	}

	public static List<Path> entries(String classPath) {
		return Stream.of(classPath.split(File.pathSeparator)).map(Path::of).toList();
	}

	/** Replaces entries of the class path, such as a library by an earlier release. */
	public Jvm replacing(List<Path> entries, List<Path> replacements) {
		List<Path> present = entries(this.program.get(1));
		Assert.state(present.containsAll(entries), () -> entries + " are not all on the class path");
		Stream<Path> kept = present.stream().filter((entry) -> !entries.contains(entry));
		return of(Stream.concat(replacements.stream(), kept), this.options, this.program.get(2));
	}

	public List<String> command(List<String> arguments) {
		String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
		return Stream.of(List.of(java), this.options, this.program, arguments).flatMap(List::stream).toList();
	}

}
