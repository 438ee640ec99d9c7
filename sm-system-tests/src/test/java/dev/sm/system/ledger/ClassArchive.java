package dev.sm.system.ledger;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import dev.sm.system.launcher.Jvm;
import dev.sm.system.launcher.ServerProcess;
import dev.sm.system.launcher.Waits;

import org.springframework.util.Assert;

/**
 * An archive for class data sharing (CDS), which shortens each start of an instance. It
 * stays in {@code target} for further runs with the same jars.
 */
final class ClassArchive {

	private final Jvm application;

	private final List<String> jars;

	private final Path file;

	ClassArchive(Jvm application) {
		this.application = application;
		this.jars = application.program()
			.stream()
			.flatMap((part) -> Stream.of(part.split(File.pathSeparator)))
			.filter((entry) -> entry.endsWith(".jar"))
			.toList();
		List<Long> times = this.jars.stream().map((jar) -> new File(jar).lastModified()).toList();
		int version = Objects.hash(Runtime.version().toString(), this.jars, times);
		this.file = Path.of("target", "ledger-%x.jsa".formatted(version)).toAbsolutePath();
	}

	/** Returns the application with the option to use this archive. */
	Jvm jvm() {
		return this.application.with("-XX:SharedArchiveFile=" + this.file);
	}

	/**
	 * Archives the classes of a training run, which ends before the application takes
	 * shards or requests.
	 */
	void createIfMissing(List<String> arguments, Path directory) throws IOException {
		if (Files.exists(this.file)) {
			return;
		}
		Path classes = directory.resolve("training.classes");
		Path written = directory.resolve("training.jsa");
		Jvm training = this.application.with("-XX:DumpLoadedClassList=" + classes, "-Dspring.context.exit=onRefresh",
				"-Dserver.address=127.0.0.1", "-Dsm.peers.port=0");
		Jvm dump = new Jvm(this.application.options(), List.of("-cp", String.join(File.pathSeparator, this.jars)))
			.with("-Xshare:dump", "-XX:SharedClassListFile=" + classes, "-XX:SharedArchiveFile=" + written);
		try (ServerProcess process = new ServerProcess("training", directory)) {
			run(process, training.command(arguments));
			Assert.state(process.told(" ERROR ").isEmpty(), "The application does not start, see training.log");
			run(process, dump.command(List.of()));
			Assert.state(Files.exists(written), "The JVM has written no archive, see training.log");
		}
		Files.move(written, this.file, StandardCopyOption.REPLACE_EXISTING);
	}

	private static void run(ServerProcess process, List<String> command) {
		process.start(command);
		Waits.until(process + " has ended", Duration.ofMinutes(4), () -> !process.running());
	}

}
