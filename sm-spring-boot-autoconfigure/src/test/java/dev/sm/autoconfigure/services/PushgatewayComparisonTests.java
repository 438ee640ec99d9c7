package dev.sm.autoconfigure.services;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

import dev.sm.internal.services.pushgateway.PushgatewayRouter;
import dev.sm.internal.services.pushgateway.PushgatewayServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.simple.SimpleDiscoveryClient;
import org.springframework.cloud.client.discovery.simple.SimpleDiscoveryProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Sends the same random requests to two proxies and to a single Pushgateway, while
 * gateways join and retire. Prometheus must scrape the same from both. Another seed can
 * be set with {@code -Dpushgateway.seed}.
 */
@Tag("full")
@Timeout(300)
class PushgatewayComparisonTests {

	private static final int GROUPS = 60;

	private static final List<String> METHODS = List.of("POST", "POST", "POST", "PUT", "PUT", "DELETE");

	/**
	 * One family of each type. Each {@code @} is replaced by the number of the request.
	 */
	private static final List<String> FAMILIES = List.of("t_failed @\n",
			"# HELP t_sales Umsätze, \\\\ and \\n\n# TYPE t_sales counter\nt_sales{shop=\"Köln \\\"€\\\"\"} @\nt_sales{shop=\"東京\"} 1\n",
			"# TYPE t_last gauge\nt_last 1.700000000@e9\n",
			"# TYPE t_size summary\nt_size{quantile=\"0.99\"} +Inf\nt_size_sum @.5\nt_size_count @\n",
			"# TYPE t_wait histogram\nt_wait_bucket{le=\"0.25\"} 0\nt_wait_bucket{le=\"+Inf\"} @\nt_wait_sum 2\nt_wait_count @\n");

	private final long seed = Long.getLong("pushgateway.seed", 1);

	private final Random random = new Random(this.seed);

	private final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final PushgatewayServer control = PushgatewayServer.started();

	/** Prometheus scrapes the retired ones too. */
	private final List<PushgatewayServer> scraped = new ArrayList<>();

	private final List<PushgatewayServer> discovered = new CopyOnWriteArrayList<>();

	private final List<ConfigurableApplicationContext> proxies = new ArrayList<>();

	private int requests;

	@AfterEach
	void stop() {
		this.proxies.forEach(ConfigurableApplicationContext::close);
		this.scraped.forEach(PushgatewayServer::close);
		this.control.close();
	}

	@Test
	void prometheusScrapesTheSameAsFromOnePushgateway() throws Exception {
		join();
		join();
		this.proxies.add(startProxy());
		this.proxies.add(startProxy());
		await().atMost(Duration.ofSeconds(60)).until(this::allProxiesUseTheDiscoveredGateways);
		for (int round = 0; round < 8; round++) {
			while (!allProxiesUseTheDiscoveredGateways()) {
				sendRandomRequest();
			}
			for (int i = 0; i < GROUPS; i++) {
				sendRandomRequest();
			}
			await("round " + round + " of seed " + this.seed).atMost(Duration.ofSeconds(60))
				.untilAsserted(
						() -> assertThat(scrape(this.scraped)).isNotEmpty().isEqualTo(scrape(List.of(this.control))));
			if (this.discovered.size() > 2 && this.random.nextInt(3) > 0) {
				this.discovered.remove(this.random.nextInt(this.discovered.size()));
			}
			else {
				join();
			}
		}
	}

	private void join() {
		PushgatewayServer gateway = PushgatewayServer.started();
		this.scraped.add(gateway);
		this.discovered.add(gateway);
	}

	private boolean allProxiesUseTheDiscoveredGateways() {
		Set<String> nodes = this.discovered.stream().map(PushgatewayServer::node).collect(Collectors.toSet());
		return this.proxies.stream()
			.allMatch((proxy) -> proxy.getBean(PushgatewayRouter.class).ring().members().keySet().equals(nodes));
	}

	/** The contents depend only on the seed and on the number of the request. */
	private void sendRandomRequest() throws Exception {
		Random choices = new Random(new Random(this.seed).nextLong() * ++this.requests);
		String path = "/metrics/job/j" + choices.nextInt(GROUPS) + "/city/K%C3%B6ln";
		String method = METHODS.get(choices.nextInt(METHODS.size()));
		String body = FAMILIES.stream()
			.filter((family) -> !method.equals("DELETE") && choices.nextInt(3) == 0)
			.map((family) -> family.replace("@", Integer.toString(this.requests)))
			.collect(Collectors.joining());
		int expected = send(this.control.node(), method, path, body).statusCode();
		assertThat(expected).isIn(200, 202);
		String port = this.proxies.get(choices.nextInt(2)).getEnvironment().getProperty("local.server.port");
		HttpResponse<String> response = send("127.0.0.1:" + port, method, path, body);
		assertThat(response.statusCode()).as(response.body()).isEqualTo(expected);
	}

	/** Returns all pushed series, and one line for each group, without its time. */
	private List<String> scrape(List<PushgatewayServer> gateways) throws Exception {
		List<String> series = new ArrayList<>();
		for (PushgatewayServer gateway : gateways) {
			send(gateway.node(), "GET", "/metrics", "").body()
				.lines()
				.filter((line) -> line.startsWith("t_") || line.startsWith("push_time_seconds"))
				.filter((line) -> !line.contains("job=\"sm-pushgateway-ring\""))
				.forEach((line) -> series.add(line.replaceAll("^(push_time_seconds.*) \\S+$", "$1")));
		}
		return series.stream().sorted().toList();
	}

	private HttpResponse<String> send(String node, String method, String path, String body)
			throws IOException, InterruptedException {
		return this.http.send(HttpRequest.newBuilder(URI.create("http://" + node + path))
			.method(method, BodyPublishers.ofString(body))
			.build(), BodyHandlers.ofString());
	}

	private ConfigurableApplicationContext startProxy() {
		SimpleDiscoveryClient discovery = new SimpleDiscoveryClient(new SimpleDiscoveryProperties()) {

			@Override
			public List<ServiceInstance> getInstances(String service) {
				return PushgatewayComparisonTests.this.discovered.stream()
					.<ServiceInstance>map((gateway) -> new DefaultServiceInstance(null, service, "127.0.0.1",
							URI.create("http://" + gateway.node()).getPort(), false))
					.toList();
			}

		};
		return new SpringApplicationBuilder(Application.class)
			.properties("server.port=0", "server.address=127.0.0.1", "spring.main.banner-mode=off",
					"spring.cloud.consul.enabled=false", "sm.coordination.type=local",
					"sm.coordination.prefix=/comparison", "sm.shards.count=0", "sm.pushgateway.enabled=true",
					"sm.pushgateway.probe-interval=100ms", "sm.pushgateway.stabilization-window=300ms")
			.initializers((context) -> context.getBeanFactory().registerSingleton("gateways", discovery))
			.run();
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	static class Application {

	}

}
