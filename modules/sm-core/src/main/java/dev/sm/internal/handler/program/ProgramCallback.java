package dev.sm.internal.handler.program;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

import dev.sm.internal.ownership.ShardCallback;
import dev.sm.shard.Shard;

import org.springframework.boot.json.JsonParseException;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.boot.json.JsonWriter;

/**
 * Shard callback that forwards the events of a shard handler to an external process over
 * HTTP. A call lasts until the process responds, or its thread is interrupted. Status 200
 * means success; any other status, or no response, counts as an exception of a handler.
 * Thread-safe.
 */
public final class ProgramCallback implements ShardCallback {

	private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

	private static final int MAX_RESPONSE_BYTES = 4096;

	private static final JsonWriter<Map<String, Object>> JSON = JsonWriter.standard();

	private final URI url;

	private final HttpClient client = HttpClient.newBuilder()
		.version(HttpClient.Version.HTTP_1_1)
		.followRedirects(HttpClient.Redirect.NEVER)
		.proxy(HttpClient.Builder.NO_PROXY)
		.connectTimeout(CONNECT_TIMEOUT)
		.build();

	/**
	 * @param url the URL of the process, without a path or with the one before
	 * {@code /sm/admin}
	 */
	public ProgramCallback(URI url) {
		this.url = url;
	}

	@Override
	public void add(Shard shard) throws IOException, InterruptedException {
		require(send("add-shard", shard), shard);
	}

	/**
	 * Drops a shard. Status 404 counts as success, because the process does not have the
	 * shard.
	 */
	@Override
	public void drop(Shard shard) throws IOException, InterruptedException {
		HttpResponse<byte[]> response = send("drop-shard", shard);
		if (response.statusCode() != 404) {
			require(response, shard);
		}
	}

	/** Reads the load, which the process need not support. */
	@Override
	public double load(Shard shard) throws IOException, InterruptedException {
		HttpResponse<byte[]> response = send("load-shard", shard);
		if (response.statusCode() != 200) {
			return Double.NaN;
		}
		try {
			Object load = JsonParserFactory.getJsonParser().parseMap(text(response)).get("load");
			return (load instanceof Number number) ? number.doubleValue() : Double.NaN;
		}
		catch (JsonParseException ex) {
			return Double.NaN;
		}
	}

	private HttpResponse<byte[]> send(String operation, Shard shard) throws IOException, InterruptedException {
		String base = this.url.toString();
		URI uri = URI.create((base.endsWith("/") ? base : base + "/") + "sm/admin/" + operation);
		HttpRequest request = HttpRequest.newBuilder(uri)
			.header("Content-Type", "application/json")
			.POST(BodyPublishers.ofString(JSON.writeToString(message(shard)), StandardCharsets.UTF_8))
			.build();
		return this.client.send(request, BodyHandlers.ofByteArray());
	}

	/**
	 * The request body: the fields that containers of the program "sm" by
	 * entertainment-venue expect, and the epoch.
	 */
	private static Map<String, Object> message(Shard shard) {
		Map<String, Object> lease = new LinkedHashMap<>();
		lease.put("id", shard.epoch());
		lease.put("expire", Long.MAX_VALUE);
		Map<String, Object> spec = new LinkedHashMap<>();
		spec.put("id", shard.id());
		spec.put("service", shard.service());
		spec.put("task", (shard.task() != null) ? shard.task() : "");
		spec.put("updateTime", System.currentTimeMillis() / 1000);
		spec.put("manualContainerId", "");
		spec.put("group", "");
		spec.put("workerGroup", "");
		spec.put("lease", lease);
		Map<String, Object> message = new LinkedHashMap<>();
		message.put("id", shard.id());
		message.put("spec", spec);
		message.put("epoch", shard.epoch());
		return message;
	}

	private void require(HttpResponse<byte[]> response, Shard shard) throws IOException {
		if (response.statusCode() != 200) {
			throw new IOException("the process at " + this.url + " responded with status " + response.statusCode()
					+ " for shard '" + shard.id() + "' of service '" + shard.service() + "': " + text(response));
		}
	}

	private static String text(HttpResponse<byte[]> response) {
		byte[] body = response.body();
		return new String(body, 0, Math.min(body.length, MAX_RESPONSE_BYTES), StandardCharsets.UTF_8);
	}

	@Override
	public String toString() {
		return "program at " + this.url;
	}

}
