package dev.sm.internal.services.pushgateway;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import tools.jackson.databind.json.JsonMapper;

/**
 * A gateway on loopback that lists the groups that a test gives it, and records what it
 * is asked to change. Each group has the one metric {@code m{shop="Köln"}}.
 */
final class FakeGateway implements AutoCloseable {

	/** The time of the last push, by job. */
	final Map<String, Integer> groups = new ConcurrentHashMap<>();

	final List<String> changes = new CopyOnWriteArrayList<>();

	/** Further groups, as they are listed. */
	final List<Map<String, ?>> listedAsTheyAre = new CopyOnWriteArrayList<>();

	/** The note that the proxy has stored last. */
	volatile String note = "";

	/** What Prometheus scrapes. */
	volatile String scraped = "";

	volatile Runnable onList = () -> {
	};

	final AtomicInteger lists = new AtomicInteger();

	/** A list is sent when this is complete, and has it as its status. */
	volatile CompletableFuture<Integer> listStatus = CompletableFuture.completedFuture(200);

	volatile Runnable onChange = () -> {
	};

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final HttpServer server;

	FakeGateway() {
		try {
			this.server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		this.server.setExecutor(this.threads);
		this.server.createContext("/-/healthy", (exchange) -> respond(exchange, 200, "OK"));
		this.server.createContext("/api/v1/status", (exchange) -> respond(exchange, 200, Map.of("start_time", node())));
		this.server.createContext("/api/v1/metrics", this::list);
		this.server.createContext("/metrics", this::change);
		this.server.start();
	}

	String node() {
		return "127.0.0.1:" + this.server.getAddress().getPort();
	}

	private void list(HttpExchange exchange) throws IOException {
		List<Map<String, ?>> data = Stream
			.concat(this.groups.entrySet().stream().map(FakeGateway::listed), this.listedAsTheyAre.stream())
			.toList();
		this.lists.incrementAndGet();
		this.onList.run();
		respond(exchange, this.listStatus.join(), Map.of("status", "success", "data", data));
	}

	private static Map<String, ?> listed(Map.Entry<String, Integer> group) {
		Map<String, ?> metric = Map.of("labels", Map.of("job", group.getKey(), "shop", "Köln"), "value", "7");
		return Map.of("labels", Map.of("job", group.getKey()), "last_push_successful", true, "m",
				Map.of("type", "GAUGE", "metrics", List.of(metric)), "push_time_seconds",
				Map.of("metrics", List.of(Map.of("value", group.getValue().toString()))));
	}

	private void change(HttpExchange exchange) throws IOException {
		if (exchange.getRequestMethod().equals("GET")) {
			respond(exchange, 200, this.scraped);
			return;
		}
		String job = GroupKey.parse(exchange.getRequestURI().getRawPath()).labels().get("job");
		String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
		if (job.equals(RingNote.JOB)) {
			this.note = body;
			respond(exchange, 200, "");
			return;
		}
		this.changes.add((exchange.getRequestMethod() + " " + job + " " + body).strip());
		if (exchange.getRequestMethod().equals("DELETE")) {
			this.groups.remove(job);
		}
		this.onChange.run();
		respond(exchange, 202, "");
	}

	private static void respond(HttpExchange exchange, int status, Object body) throws IOException {
		try (exchange) {
			exchange.sendResponseHeaders(status, 0);
			exchange.getResponseBody()
				.write((body instanceof String text) ? text.getBytes(StandardCharsets.UTF_8)
						: JsonMapper.shared().writeValueAsBytes(body));
		}
	}

	@Override
	public void close() {
		this.listStatus.complete(500);
		this.server.stop(0);
		this.threads.shutdownNow();
	}

}
