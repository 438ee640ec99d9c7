package dev.sm.benchmarks.state;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import dev.sm.benchmarks.chaos.Ports;
import dev.sm.benchmarks.chaos.ServerProcess;
import dev.sm.benchmarks.chaos.Waits;

/**
 * A process of an application, and what a load balancer knows of it.
 */
final class Instance implements AutoCloseable {

	private final List<String> command;

	private final int port = Ports.free();

	private final ServerProcess process;

	/** Whether clients send requests to it. */
	volatile boolean ready;

	/**
	 * @param launch the options of the JVM, the main class, and its arguments
	 */
	Instance(String id, Path directory, List<String> launch) {
		this.process = new ServerProcess(id, directory);
		this.command = new ArrayList<>(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
				"-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
		this.command.addAll(launch);
		this.command.addAll(List.of("--server.address=127.0.0.1", "--server.port=" + this.port, "--sm.calls.port=0",
				"--sm.participant.id=" + id));
	}

	void start(int shards) {
		List<String> command = new ArrayList<>(this.command);
		command.add("--sm.shards.count=" + shards);
		this.process.start(command);
	}

	void pause(Duration time) {
		this.ready = false;
		this.process.pause();
		Waits.sleep(time.toMillis());
		this.process.resume();
	}

	/** Ends the process in good order, after the last request was sent to it. */
	void stop() {
		this.ready = false;
		this.process.terminate(200);
	}

	void kill() {
		this.ready = false;
		this.process.kill();
	}

	URI address() {
		return URI.create("http://127.0.0.1:" + this.port);
	}

	boolean running() {
		return this.process.running();
	}

	boolean hasLogged(String text) {
		return !this.process.told(text).isEmpty();
	}

	@Override
	public void close() {
		this.process.close();
	}

	@Override
	public String toString() {
		return this.process.toString();
	}

}
