package dev.sm.system.caches;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import dev.sm.system.launcher.Jvm;
import dev.sm.system.launcher.Ports;
import dev.sm.system.launcher.ServerProcess;
import dev.sm.system.launcher.Waits;

import org.springframework.util.Assert;

/** One process of the {@link ReportApplication}. Thread-safe. */
final class Shop implements AutoCloseable {

	private static final Duration TIMEOUT = Duration.ofMinutes(4);

	private final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final int port = Ports.free();

	private final ServerProcess process;

	Shop(String name, Path directory, Jvm jvm, String database, String... settings) {
		List<String> arguments = new ArrayList<>(List.of(settings));
		arguments.addAll(List.of("--spring.application.name=" + name, "--spring.datasource.url=" + database,
				"--server.address=127.0.0.1", "--server.port=" + this.port, "--sm.peers.port=0",
				"--spring.data.redis.repositories.enabled=false"));
		this.process = new ServerProcess(name, directory);
		this.process.start(jvm.command(arguments));
	}

	void awaitReady() {
		Assert.state(Waits.isTrue(TIMEOUT, Duration.ofMillis(500), () -> {
			Assert.state(this.process.running(), () -> this.process + " has ended: " + this.process.told(""));
			return get("/actuator/health/readiness").handle((body, failure) -> failure == null).join();
		}), () -> this.process + " is not ready");
	}

	/** Returns the body of the answer. The future fails unless the status is 200. */
	CompletableFuture<String> get(String path) {
		URI address = URI.create("http://127.0.0.1:" + this.port + path);
		return this.http
			.sendAsync(HttpRequest.newBuilder(address).timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.ofString())
			.thenApply((answer) -> {
				Assert.state(answer.statusCode() == 200, () -> this.process + " answers " + path + " with " + answer);
				return answer.body();
			});
	}

	@Override
	public void close() {
		this.process.close();
	}

}
