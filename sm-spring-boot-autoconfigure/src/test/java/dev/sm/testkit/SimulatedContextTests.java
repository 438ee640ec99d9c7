package dev.sm.testkit;

import java.time.Duration;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.cache.ShardedTemplate;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.manager.ShardManager;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.ActiveProfiles;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** A simulated cluster beside the context of the test. */
@SmTest(value = SimulatedContextTests.Tokens.class, participants = 1)
@SpringBootTest(classes = SimulatedContextTests.Tokens.class, webEnvironment = SpringBootTest.WebEnvironment.NONE)
@ImportAutoConfiguration(SmAutoConfiguration.class)
class SimulatedContextTests {

	@Test
	void onlyTheParticipantsOwnShards(SimulatedCluster cluster, @Autowired ShardManager ofContext) {
		assertThat(cluster.participant("p1").held()).hasSize(8);
		assertThat(ofContext.held()).isEmpty();
	}

	@RepeatedTest(2)
	void sharedPoolExpiresByVirtualTime(SimulatedCluster cluster, @Autowired ShardedTemplate shared) {
		cluster.participant("p1").bean(ShardedTemplate.class).set("token", "a", Duration.ofMinutes(2));
		cluster.advance(Duration.ofSeconds(119));
		assertThat(shared.get("token", String.class)).isEqualTo("a");
		cluster.advance(Duration.ofSeconds(2));
		assertThat(shared.get("token", String.class)).isNull();
	}

	// https://github.com/spring-projects/spring-boot/issues/2198
	@ParameterizedTest
	@ValueSource(classes = { Profiled.class, Configured.class, Mocked.class })
	void annotationThatNeedsAContextFailsWithoutOne(Class<?> test) {
		assertThatIllegalStateException().isThrownBy(() -> SmTestExtension.refuseSpringAnnotations(test))
			.withMessageContaining("Add @SpringJUnitConfig");
	}

	@SmTest(Tokens.class)
	@ActiveProfiles("test")
	static class Profiled {

	}

	@SmTest(Tokens.class)
	@TestPropertySource(properties = "a=b")
	static class Configured {

	}

	@SmTest(Tokens.class)
	static class Mocked {

		@MockitoBean
		Runnable mock;

	}

	@ShardHandler
	static class Tokens {

		@OnShardAdd
		void add() {
		}

	}

}
