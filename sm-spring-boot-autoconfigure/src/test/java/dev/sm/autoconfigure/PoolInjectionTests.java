package dev.sm.autoconfigure;

import java.util.List;
import java.util.Map;

import dev.sm.cache.ShardedOperations;
import dev.sm.cache.ShardedTemplate;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Primary;

import static org.assertj.core.api.Assertions.assertThat;

/** Which pool an injection point gets if there are several. */
class PoolInjectionTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withPropertyValues("sm.cache.pools.default.nodes.n1.url=memory:",
				"sm.cache.pools.sessions.nodes.n1.url=memory:", "sm.cache.pools.price-lists.nodes.n1.url=memory:");

	@Test
	void parameterGetsThePoolOfItsNameAndAnyOtherTheDefault() {
		this.runner.withBean(Shop.class).run((context) -> assertPools(context.getBean(Shop.class)));
	}

	@Test
	void nameCountsEvenIfAnotherBeanHasIt() {
		this.runner.withBean("sessions", Shop.class).run((context) -> assertPools(context.getBean(Shop.class)));
	}

	@Test
	void qualifierWinsOverTheName() {
		this.runner.withBean(Qualified.class)
			.run((context) -> assertThat(context.getBean(Qualified.class).sessions().name()).isEqualTo("default"));
	}

	@Test
	void qualifierOfAFieldCountsForItsConstructorParameter() {
		this.runner.withBean(AsLombokWritesIt.class)
			.run((context) -> assertThat(context.getBean(AsLombokWritesIt.class).cache.name()).isEqualTo("sessions"));
	}

	@Test
	void providersAndLazyProxiesGetThePoolOfTheirName() {
		this.runner.withBean(Late.class).run((context) -> {
			Late late = context.getBean(Late.class);
			assertThat(late.sessions().getObject().name()).isEqualTo("sessions");
			assertThat(late.priceLists().name()).isEqualTo("price-lists");
		});
	}

	@Test
	void qualifierOfAFieldDoesNotCountForTheParameterOfABeanMethod() {
		this.runner.withUserConfiguration(FieldAndBeanMethod.class)
			.run((context) -> assertThat(context.getBean("poolName")).isEqualTo("default"));
	}

	@Test
	void collectionGetsAllPoolsEvenIfItHasTheNameOfOne() {
		this.runner.withBean(Several.class).run((context) -> {
			assertThat(context.getBean(Several.class).sessions()).hasSize(3);
			assertThat(context.getBean(Several.class).priceLists()).hasSize(3);
		});
	}

	@Test
	void primaryBeanWinsOverTheName() {
		this.runner.withUserConfiguration(PrimaryTemplate.class)
			.withBean(Shop.class)
			.run((context) -> assertThat(context.getBean(Shop.class).sessions().name()).isEqualTo("price-lists"));
	}

	private static void assertPools(Shop shop) {
		assertThat(shop.sessions().name()).isEqualTo("sessions");
		assertThat(((ShardedTemplate) shop.priceLists()).name()).isEqualTo("price-lists");
		assertThat(shop.cache().name()).isEqualTo("default");
		assertThat(shop.all()).hasSize(3);
	}

	record Shop(ShardedTemplate sessions, ShardedOperations priceLists, ShardedTemplate cache,
			List<ShardedTemplate> all) {
	}

	record Qualified(@Qualifier("default") ShardedTemplate sessions) {
	}

	record Late(ObjectProvider<ShardedTemplate> sessions, @Lazy ShardedTemplate priceLists) {
	}

	record Several(List<ShardedTemplate> sessions, Map<String, ShardedTemplate> priceLists) {
	}

	@Configuration(proxyBeanMethods = false)
	static class FieldAndBeanMethod {

		@Autowired
		@Qualifier("sessions")
		ShardedTemplate template;

		@Bean
		String poolName(ShardedTemplate template) {
			return template.name();
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class PrimaryTemplate {

		@Bean
		@Primary
		ShardedTemplate primaryTemplate(ShardedTemplate priceLists) {
			return priceLists;
		}

	}

	static class AsLombokWritesIt {

		@Qualifier("sessions")
		private final ShardedTemplate cache;

		AsLombokWritesIt(ShardedTemplate cache) {
			this.cache = cache;
		}

	}

}
