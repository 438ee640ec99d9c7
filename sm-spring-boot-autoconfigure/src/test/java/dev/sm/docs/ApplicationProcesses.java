package dev.sm.docs;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

import org.h2.tools.Server;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Processes of one application that coordinate through an H2 server. Each logs in there
 * by its name.
 */
final class ApplicationProcesses implements AutoCloseable {

	private final Map<String, Process> running = new TreeMap<>();

	private final Class<?> application;

	private final Path directory;

	private final List<String> arguments;

	private final Server database;

	private final JdbcClient jdbc;

	ApplicationProcesses(Class<?> application, Path directory, String... arguments) throws SQLException {
		this.application = application;
		this.directory = directory;
		this.arguments = List.of(arguments);
		this.database = Server.createTcpServer("-tcpPort", "0", "-ifNotExists", "-baseDir", directory.toString())
			.start();
		this.jdbc = JdbcClient.create(new DriverManagerDataSource(url("SA")));
	}

	JdbcClient jdbc() {
		return this.jdbc;
	}

	/** The names of those that run. */
	List<String> running() {
		return List.copyOf(this.running.keySet());
	}

	void start(String name, String... more) throws IOException {
		this.jdbc.sql("create user if not exists " + name + " password '' admin").update();
		List<String> command = new ArrayList<>(
				List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx256m",
						"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dspring.main.web-application-type=none",
						"-Dsm.coordination.session-ttl=3s", "-cp", classPath(), this.application.getName(),
						"--database=" + url(name), "--sm.participant.id=" + name,
						"--sm.coordination.jdbc.initialize-schema=always"));
		command.addAll(this.arguments);
		command.addAll(List.of(more));
		this.running.put(name,
				new ProcessBuilder(command).redirectErrorStream(true)
					.redirectOutput(ProcessBuilder.Redirect.appendTo(log(name).toFile()))
					.start());
	}

	/** What a process of this name has written, since its first start. */
	Path log(String name) {
		return this.directory.resolve(name + ".log");
	}

	/** Asks a process to end, and waits until it has. */
	void stop(String name) throws InterruptedException {
		Process process = this.running.remove(name);
		process.destroy();
		process.waitFor();
	}

	/** Ends a process at once, as {@code kill -9} does. */
	void kill(String name) throws InterruptedException {
		this.running.remove(name).destroyForcibly().waitFor();
	}

	void stopDatabase() {
		this.database.stop();
	}

	private String url(String user) {
		return "jdbc:h2:" + this.database.getURL() + "/./application;USER=" + user;
	}

	private static String classPath() {
		return (ApplicationProcesses.class.getClassLoader() instanceof URLClassLoader loader)
				? Arrays.stream(loader.getURLs()).map(URL::getPath).collect(Collectors.joining(File.pathSeparator))
				: System.getProperty("java.class.path");
	}

	@Override
	public void close() {
		this.running.values().forEach(Process::destroyForcibly);
		this.database.stop();
	}

}
