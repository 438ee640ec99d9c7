package dev.sm.benchmarks.routing;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import dev.sm.benchmarks.chaos.Ports;

/**
 * Web application in a process of its own, on loopback.
 */
final class WebProcess implements AutoCloseable {

	/** Libraries of other benchmarks, which would configure themselves. */
	private static final Pattern UNUSED = Pattern.compile(
			"test-classes|(spring-data|jetcd|grpc" + "|hibernate|spring-boot-(actuator|micrometer|health|data)).*");

	private final Process process;

	private final URI address;

	private WebProcess(Process process, URI address) {
		this.process = process;
		this.address = address;
	}

	/**
	 * Starts an application, and waits until it listens.
	 * @param options those of its JVM
	 * @param application its main class
	 * @param database the JDBC URL of its coordination store
	 * @param arguments its properties
	 */
	static WebProcess start(List<String> options, Class<?> application, String database, String... arguments)
			throws IOException {
		int port = Ports.free();
		String classPath = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
			.filter((entry) -> !UNUSED.matcher(String.valueOf(Path.of(entry).getFileName())).matches())
			.collect(Collectors.joining(File.pathSeparator));
		List<String> command = new ArrayList<>(
				List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-cp", classPath,
						application.getName(), "--server.address=127.0.0.1", "--server.port=" + port,
						"--spring.main.banner-mode=off", "--logging.level.root=error",
						"--spring.application.name=calls", "--spring.datasource.url=" + database,
						"--sm.coordination.type=jdbc", "--sm.jdbc.initialize-schema=always", "--sm.calls.port=0"));
		command.addAll(1, options);
		command.addAll(List.of(arguments));
		Process process = new ProcessBuilder(command).inheritIO().start();
		Ports.awaitOpen(port);
		return new WebProcess(process, URI.create("http://127.0.0.1:" + port));
	}

	URI address() {
		return this.address;
	}

	void signal(String name) throws IOException, InterruptedException {
		if (new ProcessBuilder("sh", "-c", "kill -" + name + " " + this.process.pid()).start().waitFor() != 0) {
			throw new IOException("could not send the signal " + name);
		}
	}

	int waitFor() throws InterruptedException {
		return this.process.waitFor();
	}

	void kill() {
		this.process.destroyForcibly().onExit().join();
	}

	@Override
	public void close() {
		this.process.destroy();
		this.process.onExit().join();
	}

}
