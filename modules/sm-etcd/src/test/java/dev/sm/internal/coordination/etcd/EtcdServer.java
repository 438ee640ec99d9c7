package dev.sm.internal.coordination.etcd;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import dev.sm.fixture.Ports;
import dev.sm.fixture.Programs;
import org.awaitility.Awaitility;

import org.springframework.util.FileSystemUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A real etcd on loopback that can be stopped, paused, restarted and wiped.
 */
final class EtcdServer implements AutoCloseable {

	private final String program = Programs.require("etcd");

	private final String name;

	private final int clientPort = Ports.free();

	private final int peerPort = Ports.free();

	private final Path directory;

	private final List<String> options = new ArrayList<>();

	private Process process;

	private boolean tls;

	private EtcdServer(String name) {
		this.name = name;
		// a test that fails before it can close its servers leaves none behind either
		Runtime.getRuntime().addShutdownHook(new Thread(this::close));
		try {
			this.directory = Files.createTempDirectory("sm-etcd-");
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/** A server that is not started yet. */
	static EtcdServer prepare() {
		EtcdServer server = new EtcdServer("single");
		server.joins(List.of(server));
		return server;
	}

	static EtcdServer started() {
		EtcdServer server = prepare();
		server.start();
		server.awaitHealthy();
		return server;
	}

	static List<EtcdServer> cluster(int size) {
		List<EtcdServer> servers = IntStream.range(0, size).mapToObj((i) -> new EtcdServer("m" + i)).toList();
		servers.forEach((server) -> server.joins(servers));
		servers.forEach(EtcdServer::start);
		servers.forEach(EtcdServer::awaitHealthy);
		return servers;
	}

	private void joins(List<EtcdServer> members) {
		this.options.addAll(List.of("--initial-cluster",
				members.stream()
					.map((member) -> member.name + "=http://127.0.0.1:" + member.peerPort)
					.collect(Collectors.joining(","))));
	}

	EtcdServer withQuota(int bytes) {
		this.options.add("--quota-backend-bytes=" + bytes);
		return this;
	}

	EtcdServer withTls(Path certificate, Path key) {
		this.tls = true;
		this.options.addAll(List.of("--cert-file", certificate.toString(), "--key-file", key.toString()));
		return this;
	}

	URI endpoint() {
		return URI.create((this.tls ? "https" : "http") + "://127.0.0.1:" + this.clientPort);
	}

	EtcdCoordinationStore.Settings settings(Duration requestTimeout) {
		return new EtcdCoordinationStore.Settings(List.of(endpoint()), null, null, null, requestTimeout);
	}

	void start() {
		List<String> command = new ArrayList<>(
				List.of(this.program, "--name", this.name, "--data-dir", this.directory.resolve("data").toString(),
						"--listen-client-urls", endpoint().toString(), "--advertise-client-urls", endpoint().toString(),
						"--listen-peer-urls", "http://127.0.0.1:" + this.peerPort, "--initial-advertise-peer-urls",
						"http://127.0.0.1:" + this.peerPort, "--logger", "zap", "--log-level", "warn"));
		command.addAll(this.options);
		File log = this.directory.resolve("log").toFile();
		try {
			this.process = new ProcessBuilder(command).redirectErrorStream(true)
				.redirectOutput(ProcessBuilder.Redirect.appendTo(log))
				.start();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	void awaitHealthy() {
		HttpClient client = HttpClient.newHttpClient();
		HttpRequest health = HttpRequest.newBuilder(endpoint().resolve("/health"))
			.timeout(Duration.ofSeconds(2))
			.build();
		Awaitility.await()
			.atMost(Duration.ofSeconds(60))
			.pollInterval(Duration.ofMillis(50))
			.failFast(() -> assertThat(this.process.isAlive()).as(Files.readString(this.directory.resolve("log")))
				.isTrue())
			.ignoreExceptionsInstanceOf(IOException.class)
			.until(() -> client.send(health, HttpResponse.BodyHandlers.ofString()).body().contains("true"));
	}

	void restart() {
		start();
		awaitHealthy();
	}

	/** As {@code kill -9}. */
	void kill() {
		this.process.destroyForcibly();
		try {
			assertThat(this.process.waitFor(10, TimeUnit.SECONDS)).isTrue();
		}
		catch (InterruptedException ex) {
			throw new IllegalStateException(ex);
		}
	}

	void pause() {
		Programs.signal(this.process, "STOP");
	}

	void resume() {
		Programs.signal(this.process, "CONT");
	}

	void wipe() {
		try {
			FileSystemUtils.deleteRecursively(this.directory.resolve("data"));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	@Override
	public void close() {
		if (this.process != null) {
			kill();
		}
		FileSystemUtils.deleteRecursively(this.directory.toFile());
	}

}
