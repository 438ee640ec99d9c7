package dev.sm.docs;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

import dev.sm.cache.ShardedTemplate;
import dev.sm.call.ShardKey;
import dev.sm.fixture.ApplicationProcesses;
import dev.sm.fixture.DatabaseBeans;
import dev.sm.fixture.Ports;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.simple.JdbcClient;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The alert rules on a real Prometheus that watches three processes: each rule is fired
 * by the fault that it is for, and by no other. A minute of the rules lasts a second.
 */
@Tag("nightly")
@Timeout(900)
class AlertRulesTests {

	private static final Path RULES = Path.of("..", "docs", "monitoring", "sm-alerts.yml");

	private static final Pattern MINUTES = Pattern.compile("(?<=for: |\\[)(\\d+)m");

	private final Map<String, Integer> ports = new TreeMap<>();

	private final Set<String> fired = new TreeSet<>();

	private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();

	@TempDir(cleanup = CleanupMode.ON_SUCCESS)
	private Path directory;

	@AutoClose
	private RedisServerFixture node;

	@AutoClose
	private ApplicationProcesses processes;

	@AutoClose
	private PrometheusServer prometheus;

	private JdbcClient jdbc;

	@BeforeEach
	void start() throws Exception {
		this.node = RedisServerFixture.start();
		this.processes = new ApplicationProcesses(Application.class, this.directory, "--spring.application.name=orders",
				"--later=" + this.directory.resolve("later"), "--sm.shards.refresh-interval=1s",
				"--sm.cache.pools.default.nodes.n1.url=" + this.node.url(),
				"--spring.main.web-application-type=servlet", "--server.address=127.0.0.1",
				"--spring.cloud.consul.enabled=false", "--management.endpoints.web.exposure.include=prometheus");
		this.jdbc = this.processes.jdbc();
		this.jdbc.sql("create table region (id varchar, tag varchar, pin varchar)").update();
		add(12, "null", "null");
		for (String process : List.of("P0", "P1", "P2")) {
			this.ports.put(process, Ports.free());
			start(process);
		}
		String rules = MINUTES.matcher(Files.readString(RULES)).replaceAll("$1s");
		this.prometheus = new PrometheusServer(this.directory, rules, this.ports.values());
	}

	private void start(String process) throws IOException {
		this.processes.start(process, "--server.port=" + this.ports.get(process));
	}

	@AfterEach
	void stop() {
		this.thread.shutdownNow();
	}

	@Test
	void everyRuleIsFiredByItsFault() throws Exception {
		awaitCalm();

		this.processes.kill("P2");
		awaitAlerts("SmInstanceLost");
		this.processes.start("P2", "--server.port=" + this.ports.get("P2"), "--sm.peers.address=127.0.0.1:1");
		awaitAlerts("SmPeerUnreachable");
		this.processes.kill("P2");
		start("P2");
		awaitCalm();

		AtomicInteger broken = new AtomicInteger();
		this.thread.scheduleAtFixedRate(() -> this.jdbc.sql("insert into region (id) values ('broken-' || ?)")
			.param(broken.incrementAndGet())
			.update(), 0, 1, TimeUnit.SECONDS);
		awaitAlerts("SmHandlerFailures", "SmShardsFailing");
		this.thread.shutdown();
		assertThat(this.thread.awaitTermination(20, TimeUnit.SECONDS)).isTrue();
		this.jdbc.sql("delete from region where id like 'broken-%'").update();
		awaitCalm();

		this.jdbc.sql("update region set tag = 'gpu' fetch first row only").update();
		awaitAlerts("SmShardsUnplaced");
		Files.createFile(this.directory.resolve("later"));
		awaitAlerts("SmShardsUnplaced", "SmJobOverdue");
		this.jdbc.sql("update region set tag = null").update();
		awaitCalm();

		add(60, "null", "'P0'");
		awaitAlerts("SmUneven");
		this.jdbc.sql("delete from region where pin is not null").update();
		awaitCalm();

		this.node.kill();
		awaitAlerts("SmNodeDown", "SmCacheFailures", "SmJobFailing");
		this.node.restart();
		awaitCalm();

		this.processes.stopDatabase();
		awaitAlerts("SmSessionLost", "SmNoController", "SmStoreErrors");
		// these need a service with fixed shards, or calls, so only promtool fires them
		this.fired.addAll(List.of("SmStateLost", "SmInboxDelayed", "SmCallsSlow", "SmCallsRefused"));
		assertThat(Files.readString(RULES).split("- alert: ")).as("rules").hasSize(1 + this.fired.size());
	}

	private void add(int regions, String tag, String pin) {
		this.jdbc.sql("insert into region select random_uuid(), " + tag + ", " + pin + " from system_range(1, ?)")
			.param(regions)
			.update();
	}

	private void awaitAlerts(String... names) {
		Awaitility.await()
			.ignoreException(ConnectException.class)
			.atMost(Duration.ofMinutes(6))
			.untilAsserted(() -> assertThat(this.prometheus.firing()).containsExactlyInAnyOrder(names));
		this.fired.addAll(List.of(names));
	}

	/**
	 * Waits until Prometheus has started, each process has its share, and no alert has
	 * fired for a while.
	 */
	private void awaitCalm() {
		Awaitility.await()
			.ignoreException(ConnectException.class)
			.atMost(Duration.ofMinutes(6))
			.during(Duration.ofSeconds(5))
			.until(() -> this.prometheus.query("count(sm_shards_held==4)").contains("\"3\"")
					&& this.prometheus.firing().isEmpty());
	}

	@EnableAutoConfiguration
	@Import({ DatabaseBeans.class, Regions.class })
	static class Application {

		public static void main(String[] args) {
			SpringApplication.run(Application.class, args);
		}

		/** Skips the minute after which a run is overdue, once a file exists. */
		@Bean
		Clock clock(@Value("${later}") String file) {
			InstantSource time = () -> Instant.now().plusSeconds(Files.exists(Path.of(file)) ? 60 : 0);
			return time.withZone(ZoneOffset.UTC);
		}

	}

	@ShardHandler("orders")
	static class Regions {

		private final JdbcClient jdbc;

		private final ShardedTemplate cache;

		Regions(JdbcClient jdbc, ShardedTemplate cache) {
			this.jdbc = jdbc;
			this.cache = cache;
		}

		@ShardIds
		List<ShardSpec> regions() {
			return this.jdbc.sql("select * from region").query((row, number) -> {
				ShardSpec.Builder region = ShardSpec.builder(row.getString("id"));
				if (row.getString("tag") != null) {
					region.tags(row.getString("tag"));
				}
				if (row.getString("pin") != null) {
					region.pin(row.getString("pin"));
				}
				return region.build();
			}).list();
		}

		/** Makes the instances open their ports for calls. */
		public void visit(@ShardKey String region) {
		}

		@OnShardAdd
		void add(Shard region) {
			if (region.id().startsWith("broken")) {
				throw new IllegalStateException("no space left on device");
			}
		}

		@ShardScheduled(fixedDelay = 200)
		void use(Shard region) {
			this.cache.set(region.id(), "used");
		}

	}

}
