package dev.sm.docs;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import dev.sm.cache.ShardedTemplate;
import dev.sm.call.ShardKey;
import dev.sm.fixture.DatabaseBeans;
import dev.sm.fixture.Programs;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.job.ShardScheduled;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.shard.Shard;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import org.awaitility.Awaitility;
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

	/** Names of meters, not the labels that name a service or a job. */
	private static final Pattern METER = Pattern.compile("\\bsm_(?!(?:service|job)\\b)[a-z_]+");

	private static final Pattern GROUPING = Pattern.compile("by \\(([^)]+)\\)");

	private static final Set<String> LABELS_OF_PROMETHEUS = Set.of("job", "instance");

	@ParameterizedTest
	@ValueSource(strings = { "check rules sm-alerts.yml", "test rules sm-alerts-tests.yml" })
	void promtoolAgrees(String command) throws Exception {
		List<String> line = new java.util.ArrayList<>(List.of(command.split(" ")));
		line.add(0, Programs.require("promtool"));
		Process process = new ProcessBuilder(line).directory(DIRECTORY.toFile()).redirectErrorStream(true).start();
		String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
		assertThat(process.exitValue()).as(said).isZero();
	}

	@Test
	void namesMetersOfARunningApplication() throws IOException {
		List<String> queries = (Files.readString(DIRECTORY.resolve("sm-alerts.yml"))
				+ Files.readString(DIRECTORY.resolve("sm-dashboard.json")))
			.lines()
			.filter((line) -> line.matches(" *\"?expr\"?: .*"))
			.toList();
		try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
			.web(WebApplicationType.NONE)
			.run("--spring.application.name=orders", "--spring.cloud.consul.enabled=false", "--sm.shards.count=2",
					"--sm.cache.pools.default.nodes.n1.url=memory:", "--database=jdbc:h2:mem:monitoring",
					"--sm.peers.port=0", "--server.address=127.0.0.1")) {
			context.getBean(ShardedTemplate.class).set("a", "b");
			PrometheusMeterRegistry registry = context.getBean(PrometheusMeterRegistry.class);
			context.getBean(Handler.class).order("ada");
			Awaitility.await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
				String scrape = registry.scrape();
				assertThat(queries).hasSizeGreaterThan(40).allSatisfy((query) -> assertMatches(query, scrape));
			});
		}
	}

	/** Each meter of a query must be in the scrape, with the labels that it groups by. */
	private static void assertMatches(String query, String scrape) {
		List<String> labels = GROUPING.matcher(query)
			.results()
			.flatMap((by) -> Stream.of(by.group(1).split(", ")))
			.filter((label) -> !LABELS_OF_PROMETHEUS.contains(label))
			.toList();
		assertThat(METER.matcher(query).results().map(MatchResult::group)).isNotEmpty()
			.allMatch((meter) -> scrape.lines()
				.anyMatch((line) -> line.matches(meter + "[ {].*")
						&& labels.stream().allMatch((label) -> line.contains(label + "="))));
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@Import({ Handler.class, DatabaseBeans.class })
	static class Application {

		@Bean
		PrometheusMeterRegistry registry() {
			return new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
		}

	}

	@ShardHandler
	static class Handler {

		private final Inbox<String> mails;

		Handler(Inboxes inboxes) {
			this.mails = inboxes.atLeastOnce("mails", String.class, (delivery) -> {
			});
		}

		void order(@ShardKey String customer) {
			this.mails.send(customer, "Thank you");
		}

		@OnShardAdd
		void add(Shard shard) {
			assertThat(shard.held()).isTrue();
		}

		@ShardScheduled(fixedDelay = 200)
		void export(Shard shard) {
		}

	}

}
