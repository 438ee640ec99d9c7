package dev.sm.docs;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import dev.sm.fixture.Ports;
import dev.sm.fixture.Programs;

/**
 * A real Prometheus on loopback that scrapes applications and evaluates alert rules every
 * second.
 */
final class PrometheusServer implements AutoCloseable {

	private static final Pattern NAME = Pattern.compile("\"alertname\":\"(\\w+)\"");

	private final HttpClient client = HttpClient.newHttpClient();

	private final int port = Ports.free();

	private final Process process;

	PrometheusServer(Path directory, String rules, Collection<Integer> applications) throws IOException {
		Files.writeString(directory.resolve("rules.yml"), rules);
		Files.writeString(directory.resolve("prometheus.yml"), """
				global: { scrape_interval: 1s, scrape_timeout: 1s, evaluation_interval: 1s }
				rule_files: [ rules.yml ]
				scrape_configs:
				  - job_name: applications
				    metrics_path: /actuator/prometheus
				    static_configs: [ { targets: [ %s ] } ]
				""".formatted(
				applications.stream().map((port) -> "'127.0.0.1:" + port + "'").collect(Collectors.joining(", "))));
		this.process = new ProcessBuilder(Programs.require("prometheus"),
				"--config.file=" + directory.resolve("prometheus.yml"),
				"--storage.tsdb.path=" + directory.resolve("data"), "--web.listen-address=127.0.0.1:" + this.port)
			.redirectErrorStream(true)
			.redirectOutput(directory.resolve("prometheus.log").toFile())
			.start();
	}

	/** The names of the alerts that fire. */
	Set<String> firing() throws IOException, InterruptedException {
		return NAME.matcher(query("ALERTS%7Balertstate=%22firing%22%7D"))
			.results()
			.map((name) -> name.group(1))
			.collect(Collectors.toCollection(TreeSet::new));
	}

	/** The answer to a query, as JSON. */
	String query(String query) throws IOException, InterruptedException {
		URI uri = URI.create("http://127.0.0.1:" + this.port + "/api/v1/query?query=" + query);
		return this.client.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString()).body();
	}

	@Override
	public void close() {
		this.process.destroyForcibly();
	}

}
