package dev.sm.system.launcher;

import java.io.File;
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
 * @param program a class path and a main class, or a jar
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
		String classPath = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
			.filter((entry) -> needed.test(new File(entry).getName()))
			// a class data archive works only for the jars that begin the class path
			.sorted(Comparator.comparing((entry) -> new File(entry).isDirectory()))
			.collect(Collectors.joining(File.pathSeparator));
		return new Jvm(List.of(), List.of("-cp", classPath, main.getName()));
	}

	public static Jvm of(Path jar) {
		return new Jvm(List.of(), List.of("-jar", jar.toAbsolutePath().toString()));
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

	/** Replaces an entry of the class path, such as a library by an earlier release. */
	public Jvm replacing(Path entry, Path replacement) {
		Assert.state(this.program.stream().anyMatch((part) -> part.contains(entry.toString())),
				() -> entry + " is not on the class path");
		return new Jvm(this.options,
				this.program.stream().map((part) -> part.replace(entry.toString(), replacement.toString())).toList());
	}

	public List<String> command(List<String> arguments) {
		String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
		return Stream.of(List.of(java), this.options, this.program, arguments).flatMap(List::stream).toList();
	}

}
