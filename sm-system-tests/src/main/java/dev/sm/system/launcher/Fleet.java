package dev.sm.system.launcher;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

import org.springframework.http.HttpMethod;
import org.springframework.util.Assert;

/**
 * Three instances of a web application. Any number of clients may send requests, as
 * through a load balancer. One thread starts and disturbs the instances, and each of its
 * methods returns when all are ready again.
 */
public final class Fleet implements AutoCloseable {

	public static final int SIZE = 3;

	private static final Duration TIMEOUT = Duration.ofMinutes(4);

	private final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final List<Instance> instances;

	/** The instances that get requests. */
	private final Set<Instance> ready = new CopyOnWriteArraySet<>();

	private Jvm jvm;

	private List<String> arguments = List.of();

	/** Creates instances that are not started yet, with their logs in a directory. */
	public Fleet(Jvm jvm, Path directory) {
		this.jvm = jvm;
		this.instances = IntStream.range(0, SIZE)
			.mapToObj((number) -> new Instance(new ServerProcess("i" + number, directory), Ports.free()))
			.toList();
	}

	public void start(List<String> arguments) {
		this.arguments = arguments;
		this.instances.forEach(this::launch);
		this.instances.forEach(this::awaitReady);
	}

	/**
	 * Stops one instance after the other in good order, and starts it with these
	 * arguments.
	 */
	public void rollingRestart(List<String> arguments) {
		this.arguments = arguments;
		for (Instance instance : this.instances) {
			stop(instance);
			launch(instance);
			awaitReady(instance);
		}
	}

	/** Changes to another program in a rolling restart. */
	public void deploy(Jvm next, List<String> arguments) {
		this.jvm = next;
		rollingRestart(arguments);
	}

	public void killAndRestart(int number) {
		killAndRestart(number, () -> {
		});
	}

	/** Kills an instance, runs a task without it, and starts it again. */
	public void killAndRestart(int number, Runnable meanwhile) {
		Instance instance = this.instances.get(number);
		this.ready.remove(instance);
		instance.process().kill();
		meanwhile.run();
		launch(instance);
		awaitReady(instance);
	}

	/**
	 * Freezes an instance. It gets requests as soon as it wakes, when it may not know yet
	 * what it has lost.
	 */
	public void pause(int number, Duration time) {
		Instance instance = this.instances.get(number);
		this.ready.remove(instance);
		instance.process().pause();
		Waits.sleep(time.toMillis());
		this.ready.add(instance);
		instance.process().resume();
		awaitReady(instance);
	}

	/** Stops all instances at the same time, in good order. */
	public void stop() {
		inParallel(SIZE, (number) -> stop(this.instances.get(number))).join();
	}

	private void stop(Instance instance) {
		this.ready.remove(instance);
		instance.process().terminate(TIMEOUT.toSeconds());
	}

	private void launch(Instance instance) {
		List<String> all = new ArrayList<>(this.arguments);
		all.addAll(List.of("--server.address=127.0.0.1", "--server.port=" + instance.port(), "--sm.peers.port=0",
				"--sm.participant.id=" + instance.process()));
		instance.process().start(this.jvm.command(all));
	}

	private void awaitReady(Instance instance) {
		Waits.until(instance.process() + " is ready", TIMEOUT, () -> isReady(instance));
		this.ready.add(instance);
	}

	private boolean isReady(Instance instance) {
		Assert.state(instance.process().running(), () -> instance.process() + " has ended");
		try {
			send(instance, HttpMethod.GET, "/actuator/health/readiness", TIMEOUT);
			return true;
		}
		catch (IOException ex) {
			// each try takes time from the process that starts
			Waits.sleep(100);
			return false;
		}
	}

	public boolean allReady() {
		return this.ready.size() == SIZE;
	}

	public boolean hasLogged(String text) {
		return this.instances.stream().anyMatch((instance) -> !instance.process().told(text).isEmpty());
	}

	/**
	 * Sends a request to any instance that is ready, and returns the body of the answer.
	 * @throws IOException if no answer with the status 200 comes in time
	 */
	public String send(HttpMethod method, String path, Duration timeout) throws IOException {
		return send(anyReady(), method, path, timeout);
	}

	/** Sends a request to one instance, past the load balancer. */
	public String send(int number, HttpMethod method, String path, Duration timeout) throws IOException {
		return send(this.instances.get(number), method, path, timeout);
	}

	/**
	 * Posts JSON to any instance that is ready, and returns the answer, whatever its
	 * status.
	 */
	public HttpResponse<String> post(String path, String json, Duration timeout) throws IOException {
		return exchange(request(anyReady(), path, timeout).header("Content-Type", "application/json")
			.POST(HttpRequest.BodyPublishers.ofString(json)));
	}

	private Instance anyReady() {
		List<Instance> candidates = List.copyOf(this.ready);
		return candidates.get(ThreadLocalRandom.current().nextInt(candidates.size()));
	}

	private String send(Instance instance, HttpMethod method, String path, Duration timeout) throws IOException {
		HttpResponse<String> answer = exchange(
				request(instance, path, timeout).method(method.name(), HttpRequest.BodyPublishers.noBody()));
		if (answer.statusCode() != 200) {
			throw new IOException("status " + answer.statusCode());
		}
		return answer.body();
	}

	private static HttpRequest.Builder request(Instance instance, String path, Duration timeout) {
		return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + instance.port() + path)).timeout(timeout);
	}

	private HttpResponse<String> exchange(HttpRequest.Builder request) throws IOException {
		try {
			return this.http.send(request.build(), HttpResponse.BodyHandlers.ofString());
		}
		catch (InterruptedException ex) {
			throw new IllegalStateException(ex);
		}
	}

	/** Runs a task for each number, each on a thread of its own. */
	public static CompletableFuture<Void> inParallel(int count, IntConsumer task) {
		return CompletableFuture.allOf(IntStream.range(0, count)
			.mapToObj((id) -> CompletableFuture.runAsync(() -> task.accept(id), (run) -> new Thread(run).start()))
			.toArray(CompletableFuture<?>[]::new));
	}

	@Override
	public void close() {
		this.instances.forEach((instance) -> instance.process().close());
	}

	private record Instance(ServerProcess process, int port) {
	}

}
