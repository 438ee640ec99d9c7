package dev.sm.docs;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import dev.sm.cache.ShardedTemplate;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.concurrent.Ticker;
import dev.sm.internal.message.InboxStatus;
import dev.sm.internal.operations.metrics.InboxMetrics;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The alerts and the dashboard: right for Prometheus, and of meters that there are.
 */
@Tag("full")
class MonitoringTests {

	private static final Path DIRECTORY = Path.of("..", "docs", "monitoring").toAbsolutePath().normalize();

	private static final Path PROMTOOL = Path.of("/usr/bin/promtool");

	/** Names of meters, not the labels that name a service or a job. */
	private static final Pattern METER = Pattern.compile("\\bsm_(?!(?:service|job)\\b)[a-z_]+");

	private static final Pattern SAMPLE = Pattern.compile("(?m)^([a-z_]+)[ {]");

	@ParameterizedTest
	@ValueSource(strings = { "check rules sm-alerts.yml", "test rules sm-alerts-tests.yml" })
	void promtoolAgrees(String command) throws Exception {
		boolean installed = Files.isExecutable(PROMTOOL);
		if ("true".equals(System.getenv("CI"))) {
			assertThat(installed).as("%s must be installed (Debian: prometheus)", PROMTOOL).isTrue();
		}
		Assumptions.assumeTrue(installed, "skipped: there is no " + PROMTOOL);
		List<String> line = new java.util.ArrayList<>(List.of(command.split(" ")));
		line.add(0, PROMTOOL.toString());
		Process process = new ProcessBuilder(line).directory(DIRECTORY.toFile()).redirectErrorStream(true).start();
		String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
		assertThat(process.exitValue()).as(said).isZero();
	}

	@Test
	void namesMetersOfARunningApplication() throws IOException {
		Set<String> known = new TreeSet<>();
		try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
			.web(WebApplicationType.NONE)
			.run("--spring.application.name=orders", "--spring.cloud.consul.enabled=false", "--sm.shards.count=2",
					"--sm.cache.pools.default.nodes.n1.url=memory:")) {
			context.getBean(ShardedTemplate.class).set("a", "b");
			PrometheusMeterRegistry registry = context.getBean(PrometheusMeterRegistry.class);
			Awaitility.await().until(() -> registry.find("sm.handler").timer() != null);
			new InboxMetrics(() -> true, (inbox) -> new InboxStatus.Backlog(0, 0, Duration.ZERO),
					context.getBean(Ticker.class))
				.bindTo(registry, Set.of("mails"));
			SAMPLE.matcher(registry.scrape()).results().forEach((sample) -> known.add(sample.group(1)));
		}
		for (String file : List.of("sm-alerts.yml", "sm-dashboard.json")) {
			Matcher meter = METER.matcher(Files.readString(DIRECTORY.resolve(file)));
			Set<String> named = new TreeSet<>();
			while (meter.find()) {
				named.add(meter.group());
			}
			assertThat(named).as(file).hasSizeGreaterThan(5).allMatch(known::contains);
		}
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@Import(Handler.class)
	static class Application {

		@Bean
		PrometheusMeterRegistry registry() {
			return new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
		}

	}

	@ShardHandler
	static class Handler {

		@OnShardAdd
		void add(Shard shard) {
			assertThat(shard.held()).isTrue();
		}

		@ShardScheduled(cron = "-")
		void export(Shard shard) {
		}

	}

}
