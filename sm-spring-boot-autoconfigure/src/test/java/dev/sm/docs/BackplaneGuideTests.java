package dev.sm.docs;

import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.UUID;

import javax.sql.DataSource;

import dev.sm.fixture.RedisServerFixture;
import dev.sm.internal.backplane.Backplane;
import dev.sm.internal.operations.health.SmBackplaneHealthIndicator;
import io.micrometer.core.instrument.MeterRegistry;
import jakarta.servlet.Filter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

/** The examples of the guide, on two Boot applications that share a database. */
@Timeout(60)
@Tag("full")
class BackplaneGuideTests {

	private static ConfigurableApplicationContext a;

	private static ConfigurableApplicationContext b;

	@BeforeAll
	static void start() {
		a = application("--sm.participant.id=a");
		b = application("--sm.participant.id=b", "--spring.main.web-application-type=servlet");
	}

	private static ConfigurableApplicationContext application(String... arguments) {
		return new SpringApplicationBuilder(Application.class)
			.properties("test.backplane=true", "spring.application.name=backplane-guide",
					"spring.cloud.consul.enabled=false", "spring.main.web-application-type=none", "server.port=0",
					"server.address=127.0.0.1", "sm.coordination.type=local", "sm.peers.port=0",
					"spring.cache.cache-names=prices",
					"spring.config.import=file:../docs/examples/snippets/config/backplane-caches.yml")
			.run(arguments);
	}

	@AfterAll
	static void stop() {
		a.close();
		b.close();
	}

	@Test
	void aCopyFollowsAChangeOnAnotherInstance() {
		a.getBean(FeatureFlags.class).enable("dark");
		await().until(() -> b.getBean(FeatureFlags.class).isEnabled("dark"));
	}

	@Test
	void anEventReachesAnotherInstancesClientAndAGapEndsItsStream() throws Exception {
		URI news = URI.create("http://127.0.0.1:" + b.getEnvironment().getProperty("local.server.port") + "/news");
		try (InputStream events = news.toURL().openStream()) {
			a.getBean(News.class).publish("hello");
			a.getBean(Backplane.class).publish("news", new byte[0]);
			assertThat(events).asString(StandardCharsets.UTF_8).contains("data: hello");
		}
		assertThat(b.getBean(MeterRegistry.class).get("sm.backplane.gaps").functionCounter().count()).isOne();
		assertThat(b.getBean(SmBackplaneHealthIndicator.class).health().getDetails()).containsEntry("gaps",
				Map.of("news", 1L));
	}

	@Test
	void cachesAreInStepAndKeepTheirMeters() {
		MeterRegistry meters = b.getBean(MeterRegistry.class);
		await().until(() -> meters.get("sm.backplane.caches.degraded").gauge().value() == 0);
		Prices prices = b.getBean(Prices.class);
		UUID old = prices.get("tea");
		assertThat(prices.get("tea")).isEqualTo(old);
		a.getBean(Prices.class).change("tea");
		await().until(() -> !prices.get("tea").equals(old));
		assertThat(meters.get("cache.gets").tag("result", "hit").functionCounter().count()).isPositive();
	}

	@Test
	void aNewPriceReachesTheOtherInstance() {
		a.getBean(JdbcClient.class).sql("insert into price values ('salt', 100)").update();
		assertThat(b.getBean(Repricing.PriceList.class).find("salt")).isEqualTo(100);
		a.getBean(Repricing.class).reprice("salt", 120);
		await().until(() -> b.getBean(Repricing.PriceList.class).find("salt") == 120);
	}

	@Test
	void withOpenInViewALoadCountsFromTheBeginningOfItsRequest() throws Exception {
		Prices prices = b.getBean(Prices.class);
		TransactionSynchronizationManager.bindResource("entityManagerFactory", new EntityManagerHolder(mock()));
		try {
			b.getBean("smCoherentCachesFilter", Filter.class).doFilter(null, null, (request, response) -> {
				prices.change("own");
				assertThat(prices.get("own")).isEqualTo(prices.get("own"));
				a.getBean(Prices.class).change("rice");
				await().pollInSameThread().until(() -> !prices.get("rice").equals(prices.get("rice")));
			});
			assertThat(prices.get("rice")).isEqualTo(prices.get("rice"));
		}
		finally {
			TransactionSynchronizationManager.unbindResource("entityManagerFactory");
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "--sm.peers.port=-1", "--spring.main.lazy-initialization=true" })
	void oneInstanceCachesFromItsStartAndAfterAPause(String setting) {
		try (ConfigurableApplicationContext alone = application("--spring.application.name=backplane-alone", setting)) {
			Prices prices = alone.getBean(Prices.class);
			assertThat(prices.get("tea")).isEqualTo(prices.get("tea"));
			alone.pause();
			alone.restart();
			assertThat(prices.get("tea")).isEqualTo(prices.get("tea"));
			alone.getBean(FeatureFlags.class).enable(setting);
			await().until(() -> alone.getBean(FeatureFlags.class).isEnabled(setting));
		}
	}

	@Test
	void aSharedStoreWithoutAPortFailsTheStart() {
		try (RedisServerFixture redis = RedisServerFixture.start()) {
			assertThatException()
				.isThrownBy(() -> application("--sm.coordination.type=redis", "--spring.data.redis.url=" + redis.url(),
						"--sm.peers.port=-1"))
				.withStackTraceContaining("'sm.peers.port' is -1, but the application has sm-backplane");
		}
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@EnableCaching
	@EnableTransactionManagement
	@Import({ FeatureFlags.class, News.class, Prices.class, Repricing.class })
	static class Application {

		private final DataSource database = new DriverManagerDataSource(
				"jdbc:h2:mem:backplane-guide;DB_CLOSE_DELAY=-1");

		@Bean
		JdbcClient jdbcClient() {
			JdbcClient client = JdbcClient.create(this.database);
			client.sql("create table if not exists flag (name varchar)").update();
			client.sql("create table if not exists price (product varchar, cents bigint)").update();
			return client;
		}

		/** Boot has such a bean if open-in-view is on. */
		@Bean
		OpenEntityManagerInViewInterceptor openInView() {
			OpenEntityManagerInViewInterceptor interceptor = new OpenEntityManagerInViewInterceptor();
			interceptor.setEntityManagerFactory(mock());
			return interceptor;
		}

		@Bean
		JdbcTransactionManager transactionManager() {
			return new JdbcTransactionManager(this.database);
		}

	}

	static class Prices {

		@Cacheable("prices")
		public UUID get(String product) {
			return UUID.randomUUID();
		}

		@Transactional
		@CacheEvict("prices")
		public void change(String product) {
		}

	}

}
