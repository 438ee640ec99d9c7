package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.Map;

import dev.sm.fixture.ConsulServerFixture;
import dev.sm.internal.coordination.consul.ConsulCoordinationStore;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.start.StartFailureException;
import dev.sm.manager.ShardManager;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.consul.ConsulProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.MapPropertySource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Applications with Spring Cloud Consul on their class path.
 */
@Timeout(60)
@ExtendWith(OutputCaptureExtension.class)
public class ConsulCoordinationTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withPropertyValues("sm.coordination.type=consul", "spring.cloud.consul.host=127.0.0.1", "sm.shards.count=4");

	@Test
	@Tag("full")
	void ownsShardsWithTheDocumentedPolicy() {
		ConsulServerFixture consul = ConsulServerFixture.shared();
		this.runner
			.withPropertyValues("spring.cloud.consul.port=" + consul.port(),
					"spring.cloud.consul.token=" + consul.storeToken())
			.withUserConfiguration(OwnershipTests.Handlers.class)
			.run((context) -> {
				assertThat(context).hasSingleBean(ConsulCoordinationStore.class);
				Awaitility.await()
					.untilAsserted(() -> assertThat(context.getBean(ShardManager.class).held()).hasSize(4));
			});
	}

	// https://github.com/patroni/patroni/issues/2449
	@Test
	@Tag("full")
	void eachRequestHasThePresentTokenWithoutItsLineBreak() {
		ConsulServerFixture consul = ConsulServerFixture.shared();
		this.runner
			.withPropertyValues("spring.cloud.consul.port=" + consul.port(), "sm.coordination.prefix=/sm/rotated",
					"spring.cloud.consul.token=" + consul.storeToken())
			.run((context) -> {
				String next = consul.token("");
				context.getEnvironment()
					.getPropertySources()
					.addFirst(new MapPropertySource("rotated", Map.of("spring.cloud.consul.token", next + "\n")));
				assertThat(context.getBean(ConsulCoordinationStore.class).get("/sm/rotated/key"))
					.failsWithin(Duration.ofSeconds(20))
					.withThrowableThat()
					.withMessageContaining("Permission denied");
			});
	}

	@Test
	void addressIsThatOfTheApplicationsBean() {
		ConsulProperties own = new ConsulProperties();
		own.setHost("from_the_bean");
		new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
			.withPropertyValues("sm.coordination.type=consul", "sm.coordination.start-timeout=1s")
			.withBean(ConsulProperties.class, () -> own)
			.run((context) -> assertThat(context).getFailure().rootCause().hasMessageContaining("from_the_bean"));
	}

	@Test
	void missingClientIsNamed() {
		this.runner.withClassLoader(new FilteredClassLoader(ConsulProperties.class))
			.run((context) -> assertThat(context).getFailure()
				.rootCause()
				.isInstanceOf(StartFailureException.class)
				.hasMessageContaining("'sm.coordination.type'"));
	}

	@Test
	void unreadableKeysAreNamedAndNoPassword() {
		this.runner
			.withPropertyValues("spring.cloud.consul.tls.key-store-path=/none.jks",
					"spring.cloud.consul.tls.key-store-password=s3cret")
			.run((context) -> assertThat(context).getFailure()
				.rootCause()
				.isInstanceOf(StartFailureException.class)
				.hasMessageContaining("'spring.cloud.consul.tls'")
				.hasMessageNotContaining("s3cret"));
	}

	@Test
	@Tag("full")
	void startWithoutConsulWaitsAndFailsWithTheReason(CapturedOutput output) {
		assertThat(FailedStart.of(output, "--sm.coordination.type=consul", "--spring.cloud.consul.port=1",
				"--sm.coordination.start-timeout=1s"))
			.contains("was not available within 1s", "http://localhost:1", "sm.coordination.start-timeout");
	}

	@Test
	@Tag("full")
	void startupFailsImmediatelyIfTheTokenLacksThePolicy(CapturedOutput output) {
		ConsulServerFixture consul = ConsulServerFixture.shared();
		assertThat(FailedStart.of(output, "--sm.coordination.type=consul", "--spring.cloud.consul.host=127.0.0.1",
				"--spring.cloud.consul.port=" + consul.port(), "--spring.cloud.consul.token=" + consul.discoveryToken(),
				"--sm.coordination.start-timeout=10m"))
			.startsWith("APPLICATION FAILED TO START")
			.contains("Permission denied", ConsulServerFixture.documented("consul-policy.hcl").strip());
	}

	@Test
	@Tag("full")
	void discoveryWithoutCoordinationIsLeftAlone() {
		try (ConfigurableApplicationContext context = run("--spring.application.name=orders")) {
			assertThat(context.getBean(LocalCoordinationStore.class)).isNotNull();
			DiscoveryClient discovery = context.getBean(DiscoveryClient.class);
			Awaitility.await()
				.untilAsserted(() -> assertThat(discovery.getInstances("orders")).singleElement()
					.satisfies((instance) -> assertThat(instance.getMetadata()).doesNotContainKey("participant")));
		}
	}

	@Test
	@Tag("full")
	void registersTheApplicationWithWhatSmKnowsOfIt() {
		try (ConfigurableApplicationContext context = run("--sm.coordination.type=consul",
				"--spring.application.name=orders", "--sm.participant.id=p1", "--sm.participant.zone=z1",
				"--sm.participant.weight=1.5", "--spring.cloud.consul.discovery.metadata.weight=70",
				"--spring.cloud.consul.discovery.health-check-interval=200ms",
				"--spring.cloud.consul.discovery.prefer-ip-address=true",
				"--spring.cloud.consul.discovery.ip-address=127.0.0.1")) {
			DiscoveryClient discovery = context.getBean(DiscoveryClient.class);
			Awaitility.await().untilAsserted(() -> assertThat(discovery.getInstances("orders")).hasSize(1));
			Map<String, String> metadata = discovery.getInstances("orders").get(0).getMetadata();
			assertThat(metadata).containsEntry("participant", "p1")
				.containsEntry("zone", "z1")
				.containsEntry("weight", "70")
				.hasEntrySatisfying("address", (address) -> assertThat(address)
					.endsWith(":" + discovery.getInstances("orders").get(0).getPort()));
		}
	}

	private static ConfigurableApplicationContext run(String... arguments) {
		ConsulServerFixture consul = ConsulServerFixture.shared();
		String token = consul.token(ConsulServerFixture.documented("consul-policy.hcl")
				+ ConsulServerFixture.documented("consul-discovery-policy.hcl"));
		SpringApplication application = new SpringApplication(Everything.class);
		application
			.setDefaultProperties(Map.of("server.port", 0, "spring.main.banner-mode", "off", "spring.cloud.consul.host",
					"127.0.0.1", "spring.cloud.consul.port", consul.port(), "spring.cloud.consul.token", token));
		return application.run(arguments);
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	public static class Everything {

	}

}
