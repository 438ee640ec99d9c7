package dev.sm.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import dev.sm.fixture.RedisServerFixture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;

import org.springframework.amqp.core.Queue;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.util.FileSystemUtils;

/**
 * A real RabbitMQ on loopback.
 */
final class RabbitServer implements AutoCloseable {

	private static final Path BINARY = Path.of("/usr/lib/rabbitmq/bin/rabbitmq-server");

	private final int port = RedisServerFixture.freePort();

	private final Path directory;

	/** Knows the ports of Erlang's nodes, and would outlive them if they started it. */
	private final Process names;

	private final Process server;

	private final int accounts;

	private final CachingConnectionFactory connections;

	RabbitServer(int accounts) throws IOException {
		Assumptions.assumeTrue(Files.isExecutable(BINARY), "skipped: there is no " + BINARY);
		this.directory = Files.createTempDirectory("sm-rabbit-");
		String namesPort = "" + RedisServerFixture.freePort();
		this.names = start(List.of("epmd", "-address", "127.0.0.1", "-port", namesPort), Map.of());
		this.server = start(List.of(BINARY.toString()), Map.ofEntries(Map.entry("HOME", this.directory.toString()),
				Map.entry("ERL_EPMD_PORT", namesPort), Map.entry("RABBITMQ_NODENAME", "sm@localhost"),
				Map.entry("RABBITMQ_NODE_IP_ADDRESS", "127.0.0.1"), Map.entry("RABBITMQ_NODE_PORT", "" + this.port),
				Map.entry("RABBITMQ_DIST_PORT", "" + RedisServerFixture.freePort()),
				Map.entry("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", "-kernel inet_dist_use_interface {127,0,0,1}"),
				Map.entry("RABBITMQ_MNESIA_BASE", file("data")), Map.entry("RABBITMQ_LOGS", "-"),
				Map.entry("RABBITMQ_LOG_BASE", file("log")),
				Map.entry("RABBITMQ_GENERATED_CONFIG_DIR", file("generated")),
				Map.entry("RABBITMQ_CONFIG_FILE", file("none")), Map.entry("RABBITMQ_CONF_ENV_FILE", file("none")),
				Map.entry("RABBITMQ_ENABLED_PLUGINS_FILE", file("plugins"))));
		Awaitility.await()
			.atMost(Duration.ofSeconds(90))
			.until(() -> Files.readString(this.directory.resolve("rabbitmq-server")).contains("startup complete"));
		this.accounts = accounts;
		this.connections = new CachingConnectionFactory("127.0.0.1", this.port);
		RabbitAdmin admin = new RabbitAdmin(this.connections);
		IntStream.range(0, accounts).forEach((account) -> admin.declareQueue(new Queue("account." + account)));
	}

	private String file(String name) {
		return this.directory.resolve(name).toString();
	}

	private Process start(List<String> command, Map<String, String> environment) throws IOException {
		ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true)
			.redirectOutput(this.directory.resolve(Path.of(command.get(0)).getFileName()).toFile());
		builder.environment().putAll(environment);
		return builder.start();
	}

	int port() {
		return this.port;
	}

	/** Sends a transfer to each account, after those that were sent before. */
	void send(String transfer) {
		new RabbitTemplate(this.connections).invoke((channel) -> {
			IntStream.range(0, this.accounts)
				.forEach((account) -> channel.convertAndSend("account." + account, transfer));
			return null;
		});
	}

	@Override
	public void close() {
		this.connections.destroy();
		List<ProcessHandle> processes = this.server.descendants().toList();
		this.server.destroyForcibly();
		processes.forEach(ProcessHandle::destroyForcibly);
		this.names.destroyForcibly();
		try {
			this.server.waitFor();
			FileSystemUtils.deleteRecursively(this.directory);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

}
