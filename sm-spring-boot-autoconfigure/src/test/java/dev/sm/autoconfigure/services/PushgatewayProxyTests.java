package dev.sm.autoconfigure.services;

import java.time.Duration;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Transaction;
import dev.sm.internal.services.pushgateway.PushgatewayRouter;
import dev.sm.internal.services.pushgateway.PushgatewayServer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.MediaType;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.client.RestClient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * One proxy below a servlet path, in front of one gateway.
 */
@Tag("full")
class PushgatewayProxyTests {

	@AutoClose
	private static PushgatewayServer gateway;

	@AutoClose
	private static ConfigurableApplicationContext proxy;

	@BeforeAll
	static void start() {
		gateway = PushgatewayServer.started();
		proxy = new SpringApplicationBuilder(Application.class)
			.properties("server.port=0", "spring.main.banner-mode=off", "spring.mvc.servlet.path=/api",
					"spring.cloud.consul.enabled=false", "sm.coordination.type=local", "sm.coordination.prefix=/proxy",
					"sm.shards.count=0", "sm.pushgateway.enabled=true", "sm.pushgateway.gateways=" + gateway.node())
			.run();
		await().atMost(Duration.ofSeconds(40))
			.until(() -> !proxy.getBean(PushgatewayRouter.class).ring().members().isEmpty());
	}

	@Test
	void aPushThatIsDeclaredAsAFormArrives() {
		RestClient client = RestClient.builder().requestFactory(new JdkClientHttpRequestFactory()).build();
		String port = proxy.getEnvironment().getProperty("local.server.port");
		client.post()
			.uri("http://127.0.0.1:" + port + "/api/metrics/job/a?b=c")
			.contentType(MediaType.APPLICATION_FORM_URLENCODED)
			.body("level 7\n")
			.retrieve()
			.toBodilessEntity();
		assertThat(client.get().uri("http://" + gateway.node() + "/metrics").retrieve().body(String.class))
			.containsPattern("level\\S+ 7");
	}

	@Test
	void aRingThatTheStoreHasLostIsWrittenAgain() {
		CoordinationStore store = proxy.getBean(CoordinationStore.class);
		String key = "/proxy/pushgateways/pushgateway";
		store.commit(Transaction.builder().delete(key).build()).toCompletableFuture().join();
		await().until(() -> store.get(key).toCompletableFuture().join() != null);
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	static class Application {

	}

}
