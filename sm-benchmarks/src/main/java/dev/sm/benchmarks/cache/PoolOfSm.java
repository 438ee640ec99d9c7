package dev.sm.benchmarks.cache;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

import dev.sm.cache.ShardedTemplate;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationRegistry;

import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;

/**
 * A pool of sm in an application that has the actuator, so that every read pays for
 * metrics and observations.
 */
final class PoolOfSm implements Contender {

	private final ConfigurableApplicationContext application;

	private final ShardedTemplate template;

	PoolOfSm(List<Integer> ports) {
		this(ports.stream().map((port) -> "redis://127.0.0.1:" + port).toList(), List.of());
	}

	PoolOfSm(List<String> urls, List<String> settings) {
		List<String> properties = new ArrayList<>(settings);
		properties.add("logging.level.root=warn");
		for (int i = 0; i < urls.size(); i++) {
			properties.add("sm.cache.pools.default.nodes.n" + (i + 1) + ".url=" + urls.get(i));
		}
		this.application = new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE)
			.bannerMode(Banner.Mode.OFF)
			.properties(properties.toArray(String[]::new))
			.run();
		this.template = this.application.getBean(ShardedTemplate.class);
		this.template.get("first", String.class);
		if (this.application.getBean(ObservationRegistry.class).isNoop()
				|| this.application.getBean(MeterRegistry.class).find("sm.cache.operations").timer() == null) {
			throw new IllegalStateException("the application must have metrics and observations");
		}
	}

	ShardedTemplate template() {
		return this.template;
	}

	@Override
	public String name() {
		return "sm, ShardedTemplate";
	}

	@Override
	public String get(String key) {
		return Objects.requireNonNull(this.template.get(key, String.class));
	}

	@Override
	public CompletionStage<String> getLater(String key) {
		return this.template.async().get(key, String.class);
	}

	@Override
	public Object getMany(List<String> keys) {
		return this.template.multiGet(keys, String.class);
	}

	@Override
	public int count(Object values) {
		return ((Map<?, ?>) values).size();
	}

	@Override
	public void close() {
		this.application.close();
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration(exclude = DataSourceAutoConfiguration.class)
	static class Application {

	}

}
