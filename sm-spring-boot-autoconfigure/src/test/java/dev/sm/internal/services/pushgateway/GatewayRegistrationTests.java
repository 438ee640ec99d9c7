package dev.sm.internal.services.pushgateway;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;

import dev.sm.autoconfigure.ConsulCoordinationTests;
import dev.sm.fixture.ConsulServerFixture;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What an access layer tells Consul of its gateways.
 */
@Tag("full")
@Timeout(90)
@ExtendWith(OutputCaptureExtension.class)
class GatewayRegistrationTests {

	private final ConsulServerFixture consul = ConsulServerFixture.shared();

	@AfterEach
	void deregister() {
		agent("services").forEach((id) -> this.consul.put("/agent/service/deregister/" + id, ""));
	}

	@Test
	void gatewaysAreRegisteredWithTheirChecksAndThoseOfEarlierAreRemoved() {
		register("old_9091", Map.of("sm-pushgateway", "pushgateway"));
		register("foreign_9091", Map.of("owner", "somebody"));
		try (ConfigurableApplicationContext context = run("--sm.pushgateway.enabled=true",
				"--sm.pushgateway.gateways=127.0.0.1:1,127.0.0.1:2", "--spring.main.lazy-initialization=true")) {
			assertThat(context.isRunning()).isTrue();
			eventually().untilAsserted(
					() -> assertThat(agent("services")).contains("foreign_9091", "127.0.0.1_1", "127.0.0.1_2")
						.doesNotContain("old_9091"));
			assertThat(agent("checks")).contains("service:127.0.0.1_1", "service:127.0.0.1_2");
		}
	}

	@Test
	void aRegistrationThatTheAgentHasLostIsSoonBack() {
		try (ConfigurableApplicationContext context = run("--sm.pushgateway.enabled=true",
				"--sm.pushgateway.gateways=127.0.0.1:1")) {
			assertThat(context.isRunning()).isTrue();
			eventually().until(() -> agent("services").contains("127.0.0.1_1"));
			this.consul.put("/agent/service/deregister/127.0.0.1_1", "");
			eventually().until(() -> agent("services").contains("127.0.0.1_1"));
		}
	}

	@Test
	void refusedRegistrationsAreReported(CapturedOutput output) {
		try (ConfigurableApplicationContext context = run("--sm.pushgateway.enabled=true",
				"--sm.pushgateway.gateways=127.0.0.1:1", "--sm.coordination.type=consul",
				"--spring.cloud.consul.token=" + this.consul.storeToken())) {
			assertThat(context.isRunning()).isTrue();
			String refusal = "403 Permission denied. The token needs the rule service ";
			eventually()
				.untilAsserted(() -> assertThat(output).contains(refusal + "\"pushgateway\"", refusal + "\"orders\""));
		}
	}

	private void register(String id, Map<String, String> meta) {
		this.consul.put("/agent/service/register",
				Map.of("ID", id, "Name", "pushgateway", "Address", "127.0.0.1", "Port", 9091, "Meta", meta));
	}

	private Collection<String> agent(String what) {
		return this.consul.get("/agent/" + what).propertyNames();
	}

	private ConfigurableApplicationContext run(String... arguments) {
		SpringApplication application = new SpringApplication(ConsulCoordinationTests.Everything.class);
		application
			.setDefaultProperties(Map.of("server.port", 0, "spring.main.banner-mode", "off", "spring.application.name",
					"orders", "sm.shards.count", 0, "spring.cloud.consul.host", "127.0.0.1", "spring.cloud.consul.port",
					this.consul.port(), "spring.cloud.consul.token", this.consul.discoveryToken()));
		return application.run(arguments);
	}

	private static ConditionFactory eventually() {
		return Awaitility.await().atMost(Duration.ofSeconds(40));
	}

}
