package dev.sm.autoconfigure.properties;

import java.time.Duration;

import dev.sm.autoconfigure.SmAutoConfiguration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;

import static org.assertj.core.api.Assertions.assertThat;

@ExtendWith(OutputCaptureExtension.class)
class RenamedPropertiesTests {

	@Test
	void formerNamesWorkWithAWarning(CapturedOutput output) {
		assertThat(forward("--sm.routing.forward.linger=7s").shutdownGracePeriod()).isEqualTo(Duration.ofSeconds(7));
		assertThat(output).contains("Property 'sm.routing.forward.linger' is deprecated. "
				+ "Use 'sm.routing.forward.shutdown-grace-period' instead.");
	}

	@Test
	void theNewNameWins() {
		assertThat(forward("--sm.routing.forward.drain=7s", "--sm.routing.forward.drain-timeout=8s").drainTimeout())
			.isEqualTo(Duration.ofSeconds(8));
	}

	private static RoutingProperties.Forward forward(String... arguments) {
		try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
			.web(WebApplicationType.NONE)
			.run(arguments)) {
			return context.getBean(SmProperties.class).routing().forward();
		}
	}

	@Configuration
	@ImportAutoConfiguration(SmAutoConfiguration.class)
	static class Application {

	}

}
