package dev.sm.autoconfigure.test;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.routing.SmCallsAutoConfiguration;
import dev.sm.call.ShardKey;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.bean.override.convention.TestBean;

import static org.assertj.core.api.Assertions.assertThat;

/** A test may replace a bean with keyed methods, although its stub gets no proxy. */
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.NONE, properties = "sm.shards.count=1")
class ReplacedKeyedBeanTests {

	@TestBean
	private Prices prices;

	static Prices prices() {
		return new Prices() {

			@Override
			int of(String product) {
				return 7;
			}

		};
	}

	@Test
	void stubIsCalledDirectly() {
		assertThat(this.prices.of("tea")).isEqualTo(7);
	}

	static class Prices {

		int of(@ShardKey String product) {
			return 1;
		}

	}

	@Configuration(proxyBeanMethods = false)
	@Import(Prices.class)
	@ImportAutoConfiguration({ SmAutoConfiguration.class, SmCallsAutoConfiguration.class })
	static class Application {

	}

}
