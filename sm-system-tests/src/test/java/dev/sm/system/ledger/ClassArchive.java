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

	private final Path file;

	ClassArchive(Jvm application) {
		this.application = application;
		List<String> command = application.command(List.of());
		List<Long> versions = command.stream()
			.flatMap((part) -> Stream.of(part.split(File.pathSeparator)))
			.map(File::new)
			.filter(File::isFile)
			.map(File::lastModified)
			.toList();
		this.file = Path.of("target", "ledger-%x.jsa".formatted(Objects.hash(command, versions))).toAbsolutePath();
	}

	/** Returns the application with the option to use this archive. */
	Jvm jvm() {
		return this.application.with("-XX:SharedArchiveFile=" + this.file);
	}

	/**
	 * Does a training run, which ends before the application takes shards or requests.
	 */
	void createIfMissing(List<String> arguments, Path directory) throws IOException {
		if (Files.exists(this.file)) {
			return;
		}
		Path written = directory.resolve("training.jsa");
		try (ServerProcess training = new ServerProcess("training", directory)) {
			training.start(
					this.application
						.with("-XX:ArchiveClassesAtExit=" + written, "-Xlog:cds=error",
								"-Dspring.context.exit=onRefresh", "-Dserver.address=127.0.0.1", "-Dsm.calls.port=0")
						.command(arguments));
			Waits.until("the training run has ended", Duration.ofMinutes(4), () -> !training.running());
			Assert.state(training.told("ERROR").isEmpty(), "The application does not start, see training.log");
		}
		// some JDKs cannot write an archive, and their instances start without one
		if (Files.exists(written)) {
			Files.move(written, this.file, StandardCopyOption.REPLACE_EXISTING);
		}
	}

}
