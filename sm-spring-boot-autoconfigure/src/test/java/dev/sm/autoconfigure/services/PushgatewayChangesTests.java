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
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;

import dev.sm.internal.services.pushgateway.GroupKey;
import dev.sm.internal.services.pushgateway.PushgatewayRouter;
import dev.sm.internal.services.pushgateway.PushgatewayServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Restarts, retirements and moves, with real Pushgateways and default settings.
 */
@Tag("full")
@Timeout(120)
class PushgatewayChangesTests {

	private final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	@AutoClose
	private final PushgatewayServer first = PushgatewayServer.started();

	@AutoClose
	private final PushgatewayServer second = PushgatewayServer.started();

	private final List<ConfigurableApplicationContext> proxies = new ArrayList<>();

	@AfterEach
	void stop() {
		this.proxies.forEach(ConfigurableApplicationContext::close);
	}

	@Test
	void aPostDuringTheRestartOfItsGatewayIsRejectedAndLosesNothing() throws Exception {
		String proxy = startProxy("restart", this.first.node(), this.second.node());
		String group = groupOf(this.second.node());
		String unaffected = groupOf(this.first.node());
		send(proxy, "PUT", group, "t_a 1\n");
		this.second.stop();
		awaitMembers(this.first.node());
		assertThat(send(proxy, "POST", group, "t_b 2\n").statusCode()).isEqualTo(503);
		assertThat(send(proxy, "POST", unaffected, "t_c 3\n").statusCode()).isEqualTo(200);
		this.second.start();
		awaitMembers(this.first.node(), this.second.node());
		assertThat(send(proxy, "POST", group, "t_b 2\n").statusCode()).isEqualTo(200);
		assertThat(scrape()).containsExactlyInAnyOrder("t_a 1", "t_b 2", "t_c 3");
	}

	@Test
	void aProxyThatRestartsWithoutAGatewayStillMovesItsGroups() throws Exception {
		String proxy = startProxy("before", this.first.node(), this.second.node());
		String group = groupOf(this.second.node());
		send(proxy, "PUT", group, "t_a 1\n");
		this.proxies.remove(0).close();
		String restarted = startProxy("after", this.first.node());
		eventually(() -> send(restarted, "POST", group, "t_b 2\n").statusCode() == 200);
		assertThat(scrape(this.first)).containsExactlyInAnyOrder("t_a 1", "t_b 2");
		eventually(() -> scrape(this.second).isEmpty());
	}

	@Test
	void anOlderCopyOnTheGatewayOfItsGroupIsDeleted() throws Exception {
		startProxy("older", this.first.node(), this.second.node());
		String group = groupOf(this.first.node());
		send(this.first.node(), "PUT", group, "t_a 1\n");
		send(this.second.node(), "PUT", group, "t_a 2\n");
		eventually(() -> scrape().equals(List.of("t_a 2")));
	}

	@Test
	void aSecondAddressOfAGatewayCostsNoGroup() throws Exception {
		String proxy = startProxy("addresses", this.first.node(), this.first.node().replace("127.0.0.1", "localhost"));
		for (int i = 0; i < 20; i++) {
			send(this.first.node(), "PUT", "/metrics/job/j" + i, "t_a 1\n");
		}
		for (int i = 0; i < 20; i++) {
			assertThat(send(proxy, "POST", "/metrics/job/j" + i, "t_b 2\n").statusCode()).isEqualTo(200);
		}
		assertThat(scrape()).hasSize(40);
	}

	@Test
	void aPutThroughAnotherProxyIsNotUndoneByAMove() throws Exception {
		String one = startProxy("race", this.first.node(), this.second.node());
		String another = startProxy("race", this.first.node(), this.second.node());
		for (int i = 0; i < 30; i++) {
			String group = "/metrics/job/j" + i;
			send(isOn(group, this.first.node()) ? this.second.node() : this.first.node(), "PUT", group, "t_a 1\n");
		}
		for (int i = 0; i < 30; i++) {
			String group = "/metrics/job/j" + i;
			FutureTask<Integer> post = new FutureTask<>(() -> send(one, "POST", group, "t_b 2\n").statusCode());
			new Thread(post).start();
			assertThat(send(another, "PUT", group, "t_a 3\n").statusCode()).isEqualTo(200);
			assertThat(post.get()).isEqualTo(200);
		}
		eventually(() -> scrape().stream().filter((series) -> series.startsWith("t_a")).count() == 30);
		assertThat(scrape()).doesNotContain("t_a 1");
	}

	private String groupOf(String node) {
		return IntStream.range(0, 1000)
			.mapToObj((number) -> "/metrics/job/j" + number)
			.filter((group) -> isOn(group, node))
			.findFirst()
			.orElseThrow();
	}

	private boolean isOn(String group, String node) {
		return router().nodesFor(GroupKey.parse(group), 1).contains(node);
	}

	private PushgatewayRouter router() {
		return this.proxies.get(this.proxies.size() - 1).getBean(PushgatewayRouter.class);
	}

	private void awaitMembers(String... nodes) {
		eventually(() -> router().ring().members().keySet().equals(Set.of(nodes)));
	}

	private static void eventually(Callable<Boolean> condition) {
		await().atMost(Duration.ofSeconds(45)).until(condition);
	}

	private List<String> scrape() throws Exception {
		List<String> series = new ArrayList<>(scrape(this.first));
		series.addAll(scrape(this.second));
		return series;
	}

	/** Returns the pushed series without their labels. */
	private List<String> scrape(PushgatewayServer gateway) throws Exception {
		return send(gateway.node(), "GET", "/metrics", "").body()
			.lines()
			.filter((line) -> line.startsWith("t_"))
			.map((line) -> line.replaceAll("\\{.*}", ""))
			.toList();
	}

	private HttpResponse<String> send(String node, String method, String path, String body)
			throws IOException, InterruptedException {
		return this.http.send(HttpRequest.newBuilder(URI.create("http://" + node + path))
			.method(method, BodyPublishers.ofString(body))
			.build(), BodyHandlers.ofString());
	}

	/** Proxies with different prefixes share nothing, like two processes. */
	private String startProxy(String prefix, String... gateways) {
		ConfigurableApplicationContext proxy = new SpringApplicationBuilder(Application.class)
			.properties("server.port=0", "server.address=127.0.0.1", "spring.main.banner-mode=off",
					"spring.cloud.consul.enabled=false", "sm.coordination.prefix=/" + prefix, "sm.shards.count=0",
					"sm.pushgateway.enabled=true", "sm.pushgateway.gateways=" + String.join(",", gateways))
			.run();
		this.proxies.add(proxy);
		eventually(() -> !router().ring().members().isEmpty());
		return "127.0.0.1:" + proxy.getEnvironment().getProperty("local.server.port");
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	static class Application {

	}

}
