package dev.sm.benchmarks.state;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

import dev.sm.benchmarks.chaos.Waits;

/**
 * All instances as clients see them: behind a load balancer that sends each request once,
 * to any instance that is ready. Thread-safe.
 *
 * @param instances the instances
 * @param http the client
 * @param timeout the longest time for an answer
 */
record Fleet(List<Instance> instances, HttpClient http, Duration timeout) {

	Fleet(List<Instance> instances, Duration timeout) {
		this(instances, HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).executor(Runnable::run).build(),
				timeout);
	}

	/** Starts all instances that do not run, and waits until all are ready. */
	void start(int shards) {
		this.instances.stream().filter((instance) -> !instance.running()).forEach((instance) -> instance.start(shards));
		for (Instance instance : this.instances) {
			Waits.until(instance + " is ready", Duration.ofMinutes(3), () -> isReady(instance) || !instance.running());
			if (!instance.running()) {
				throw new IllegalStateException(instance + " has ended");
			}
			instance.ready = true;
		}
	}

	/**
	 * Sends a request.
	 * @param path the path
	 * @param body the content to put there; if it is empty, the content is read
	 * @return the body of the answer
	 * @throws IOException if the request has failed
	 */
	byte[] send(String path, byte[] body) throws IOException {
		List<Instance> ready = this.instances.stream().filter((instance) -> instance.ready).toList();
		if (ready.isEmpty()) {
			throw new IOException("no instance is ready");
		}
		return send(ready.get(ThreadLocalRandom.current().nextInt(ready.size())), path, body);
	}

	byte[] send(Instance instance, String path, byte[] body) throws IOException {
		HttpRequest.Builder request = HttpRequest.newBuilder(instance.address().resolve(path)).timeout(this.timeout);
		if (body.length > 0) {
			request.header("Content-Type", "application/octet-stream")
				.PUT(HttpRequest.BodyPublishers.ofByteArray(body));
		}
		try {
			HttpResponse<byte[]> answer = this.http.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
			if (answer.statusCode() != 200) {
				throw new IOException(instance + " answered " + answer.statusCode() + ": "
						+ new String(answer.body(), StandardCharsets.UTF_8).replaceAll("\\d", "0"));
			}
			return answer.body();
		}
		catch (InterruptedException ex) {
			throw new IllegalStateException(ex);
		}
	}

	/** The number of shards that an instance has; -1 if it does not answer. */
	int shards(Instance instance) {
		try {
			String ids = new String(send(instance, "/shards", new byte[0]), StandardCharsets.UTF_8);
			return (int) ids.chars().filter((letter) -> letter == '"').count() / 2;
		}
		catch (IOException ex) {
			return -1;
		}
	}

	private boolean isReady(Instance instance) {
		try {
			send(instance, "/actuator/health/readiness", new byte[0]);
			return true;
		}
		catch (IOException ex) {
			// each try takes time from the process that starts
			Waits.sleep(100);
			return false;
		}
	}

}
