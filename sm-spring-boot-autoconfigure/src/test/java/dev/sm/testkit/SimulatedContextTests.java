package dev.sm.testkit;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.cache.ShardedTemplate;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.AutowireCapableBeanFactory;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.test.context.ActiveProfiles;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.test.context.event.ApplicationEvents;
import org.springframework.test.context.event.RecordApplicationEvents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** A simulated cluster beside the context of the test. */
@SmTest(value = SimulatedContextTests.Tokens.class, participants = 1, properties = "limits.most=7")
@EnableConfigurationProperties(SimulatedContextTests.Limits.class)
@SpringBootTest(classes = SimulatedContextTests.Tokens.class, properties = "limits.most=1",
		webEnvironment = SpringBootTest.WebEnvironment.NONE)
@ImportAutoConfiguration(SmAutoConfiguration.class)
@RecordApplicationEvents
class SimulatedContextTests {

	@Test
	void onlyTheParticipantsOwnShards(SimulatedCluster cluster, @Autowired ShardManager ofContext) {
		assertThat(cluster.participant("p1").held()).hasSize(8);
		assertThat(ofContext.held()).isEmpty();
	}

	@Test
	void beansSeeNothingOfTheTestsThreadButItRecordsTheirEvents(ApplicationContext context, ApplicationEvents events) {
		LocaleContextHolder.setLocale(Locale.KOREA, true);
		try (SimulatedCluster cluster = SimulatedCluster.builder().beans(context, Spy.class).build()) {
			SimulatedParticipant participant = cluster.start("p1");
			cluster.settle();
			participant.pause();
			cluster.advance(Duration.ofSeconds(2));
			participant.unpause();
			cluster.advance(Duration.ofSeconds(2));
			participant.stop();
			cluster.settle();
			assertThat(events.stream(String.class)).containsOnly("new null", "run null", "drop null");
		}
		finally {
			LocaleContextHolder.resetLocaleContext();
		}
	}

	@Test
	void propertiesReachASharedBean(SimulatedCluster cluster) {
		assertThat(cluster.participant("p1").bean(Limits.class).most).isEqualTo(7);
	}

	@ParameterizedTest
	@ValueSource(classes = { Limits.class, ImportsLimits.class })
	void ownClassHidesItsSharedBeanOfAnotherName(Class<?> source, ApplicationContext context,
			@Autowired Limits shared) {
		try (SimulatedCluster cluster = SimulatedCluster.builder()
			.beans(context, Tokens.class, source, Limited.class)
			.build()) {
			assertThat(cluster.start("p1").bean(Limited.class).settings()).isNotSameAs(shared);
		}
	}

	@Test
	void profileInThePropertiesIsRefused() {
		assertThatIllegalStateException()
			.isThrownBy(() -> new SharedProperties(List.of("spring.profiles.active=a"))
				.customizeContext(new GenericApplicationContext(), null))
			.withMessageContaining("@ActiveProfiles");
	}

	@Test
	void timeDoesNotGoBack(SimulatedCluster cluster) {
		assertThatIllegalArgumentException().isThrownBy(() -> cluster.advance(Duration.ofSeconds(-1)));
	}

	@Test
	void jobInATestClassIsRefused(ApplicationContext context) {
		assertThatIllegalStateException().isThrownBy(() -> SmTestExtension.refuseSpringAnnotations(WithJob.class))
			.withMessageContaining("class of its own");
		assertThatException()
			.isThrownBy(() -> context.getAutowireCapableBeanFactory()
				.initializeBean(new WithJob(), "test" + AutowireCapableBeanFactory.ORIGINAL_INSTANCE_SUFFIX))
			.withStackTraceContaining("move the method");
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
	@ValueSource(classes = { Profiled.class, Configured.class, Mocked.class, WithConfiguration.class })
	void annotationThatNeedsAContextFailsWithoutOne(Class<?> test) {
		assertThatIllegalStateException().isThrownBy(() -> SmTestExtension.refuseSpringAnnotations(test))
			.withMessageContaining("Add @SpringJUnitConfig");
	}

	@Import(Limits.class)
	static class ImportsLimits {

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

	@SmTest(Tokens.class)
	static class WithConfiguration {

		@TestConfiguration
		static class Beans {

		}

	}

	@SmTest(Tokens.class)
	static class WithJob {

		@ShardScheduled(fixedDelayString = "1s")
		void run() {
		}

	}

	@ShardHandler
	record Spy(ApplicationContext context) {

		Spy {
			context.publishEvent("new " + LocaleContextHolder.getLocaleContext());
		}

		@ShardScheduled(fixedDelayString = "1s")
		void run(Shard shard) {
			this.context.publishEvent("run " + LocaleContextHolder.getLocaleContext());
		}

		@OnShardDrop
		void drop() {
			this.context.publishEvent("drop " + LocaleContextHolder.getLocaleContext());
		}

	}

	@ConfigurationProperties("limits")
	static class Limits {

		private int most;

		void setMost(int most) {
			this.most = most;
		}

	}

	record Limited(Limits settings) {
	}

	@ShardHandler
	static class Tokens {

		@OnShardAdd
		void add() {
		}

	}

}
