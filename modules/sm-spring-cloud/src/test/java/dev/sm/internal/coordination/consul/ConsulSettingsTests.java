package dev.sm.internal.coordination.consul;

import java.net.URI;
import java.time.Duration;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.mock.env.MockEnvironment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

class ConsulSettingsTests {

	@ParameterizedTest
	@ValueSource(strings = { "localhost:8500", "http://localhost", "ftp://localhost:8500", "http:///x", "/path",
			"http://localhost:8500?x" })
	void agentIsAUrlWithHostAndPort(String agent) {
		assertThatIllegalArgumentException().isThrownBy(() -> settings(agent, "token"))
			.withMessageContaining("'" + agent + "'");
	}

	@Test
	void agentHasNoPasswordAndTheMessageNeither() {
		assertThatIllegalArgumentException().isThrownBy(() -> settings("http://user:s3cret@localhost:8500", null))
			.withMessageContaining("'localhost'")
			.withMessageNotContaining("s3cret");
	}

	// https://github.com/spring-cloud/spring-cloud-consul/issues/754
	@Test
	void schemeMayBeInCapitals() {
		assertThat(settings("HTTPS://localhost:8501", null).agent()).hasPort(8501);
	}

	@Test
	void underscoreInTheHostIsNamed() {
		assertThatIllegalArgumentException().isThrownBy(() -> settings("http://consul_server:8500", null))
			.withMessageContaining("underscore");
	}

	@Test
	void tokensHaveTheOrderOfSpringCloudConsul() {
		MockEnvironment environment = new MockEnvironment().withProperty(ConsulToken.DISCOVERY_PROPERTY, "discovery");
		assertThat(ConsulToken.of(environment).get()).isEqualTo("discovery");
		environment.withProperty("spring.cloud.consul.token", "file").withProperty("CONSUL_TOKEN", "variable");
		assertThat(ConsulToken.of(environment).get()).isEqualTo("variable");
		assertThat(ConsulToken.forDiscovery(environment).get()).isEqualTo("discovery");
		environment.setProperty(ConsulToken.DISCOVERY_PROPERTY, "");
		assertThat(ConsulToken.forDiscovery(environment).get()).isEqualTo("variable");
	}

	@Test
	void tokenIsNotPrinted() {
		assertThat(settings("http://localhost:8500/consul", "s3cret").toString()).contains("8500/consul")
			.doesNotContain("s3cret");
	}

	private static ConsulCoordinationStore.Settings settings(String agent, String token) {
		return new ConsulCoordinationStore.Settings(URI.create(agent), () -> token, null, "/sm", Duration.ofSeconds(1));
	}

}
