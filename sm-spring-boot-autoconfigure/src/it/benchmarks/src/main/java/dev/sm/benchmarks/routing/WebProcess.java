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

	private final Process process;

	private final URI address;

	private WebProcess(Process process, URI address) {
		this.process = process;
		this.address = address;
	}

	/**
	 * Starts an application, and waits until it listens.
	 * @param application its main class
	 * @param without the names of libraries that it does not have, as a regular
	 * expression
	 * @param arguments its properties
	 */
	static WebProcess start(Class<?> application, String without, String... arguments) throws IOException {
		return start(List.of(), application, without, arguments);
	}

	/** Starts an application with options for its JVM. */
	static WebProcess start(List<String> options, Class<?> application, String without, String... arguments)
			throws IOException {
		int port = Ports.free();
		Pattern left = Pattern.compile(without);
		String classPath = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
			.filter((entry) -> !left.matcher(String.valueOf(Path.of(entry).getFileName())).matches())
			.collect(Collectors.joining(File.pathSeparator));
		List<String> command = new ArrayList<>(
				List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-cp", classPath,
						application.getName(), "--server.address=127.0.0.1", "--server.port=" + port,
						"--spring.main.banner-mode=off", "--logging.level.root=error"));
		command.addAll(1, options);
		command.addAll(List.of(arguments));
		Process process = new ProcessBuilder(command).inheritIO().start();
		Nginx.awaitOpen(port);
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

	void kill() {
		this.process.destroyForcibly().onExit().join();
	}

	@Override
	public void close() {
		this.process.destroy();
		this.process.onExit().join();
	}

}
