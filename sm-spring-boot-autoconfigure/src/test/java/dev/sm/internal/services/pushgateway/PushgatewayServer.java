package dev.sm.internal.services.pushgateway;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

import dev.sm.fixture.Ports;
import dev.sm.fixture.Programs;

import org.springframework.util.FileSystemUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * A real Pushgateway on loopback that keeps what it has over restarts.
 */
public final class PushgatewayServer implements AutoCloseable {

	/** Debian has its own name for the program. */
	private final String program = Programs
		.require(Programs.find("pushgateway").isPresent() ? "pushgateway" : "prometheus-pushgateway");

	private final int port = Ports.free();

	private final Path directory;

	private Process process;

	private PushgatewayServer() {
		Runtime.getRuntime().addShutdownHook(new Thread(this::close));
		try {
			this.directory = Files.createTempDirectory("sm-pushgateway-");
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	public static PushgatewayServer started() {
		PushgatewayServer server = new PushgatewayServer();
		server.start();
		return server;
	}

	public void start() {
		try {
			this.process = new ProcessBuilder(List.of(this.program, "--web.listen-address=" + node(),
					"--persistence.file=" + this.directory.resolve("data"), "--persistence.interval=100ms"))
				.redirectErrorStream(true)
				.redirectOutput(ProcessBuilder.Redirect.appendTo(this.directory.resolve("log").toFile()))
				.start();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		await().atMost(Duration.ofSeconds(30))
			.pollInterval(Duration.ofMillis(20))
			.ignoreExceptions()
			.untilAsserted(() -> URI.create("http://" + node() + "/-/ready").toURL().openStream().close());
	}

	public String node() {
		return "127.0.0.1:" + this.port;
	}

	/** In good order, so that everything is on disk. */
	public void stop() {
		this.process.destroy();
		try {
			assertThat(this.process.waitFor(10, TimeUnit.SECONDS)).isTrue();
		}
		catch (InterruptedException ex) {
			throw new IllegalStateException(ex);
		}
	}

	@Override
	public void close() {
		this.process.destroyForcibly();
		FileSystemUtils.deleteRecursively(this.directory.toFile());
	}

}
