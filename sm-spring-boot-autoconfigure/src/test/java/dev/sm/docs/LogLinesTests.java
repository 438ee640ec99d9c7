package dev.sm.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import dev.sm.fixture.ApplicationProcesses;
import dev.sm.fixture.DatabaseBeans;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.shard.Shard;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What three processes log when they start, stop and fail: a few lines, however many
 * shards they have.
 */
@Tag("nightly")
@Timeout(900)
class LogLinesTests {

	/** Lines of sm that an operator sees, by level. */
	private static final Pattern LINE = Pattern
		.compile("(?m)^\\S+ +(INFO|WARN|ERROR) \\d+ --- .*? (?:dev|d)\\.sm?\\..*$");

	private static final Pattern HOLDS = Pattern.compile("this instance holds ([\\d,]+) shards");

	private static final int MAX_LINES = 15;

	private static final String NAME = LogLinesTests.class.getSimpleName();

	@TempDir(cleanup = CleanupMode.ON_SUCCESS)
	private Path directory;

	private final Map<String, Integer> read = new HashMap<>();

	private ApplicationProcesses processes;

	@AfterEach
	void stop() {
		this.processes.close();
	}

	@ParameterizedTest
	@ValueSource(ints = { 64 })
	void fewLinesTellWhatHappened(int shards) throws Exception {
		this.processes = new ApplicationProcesses(Application.class, this.directory, "--spring.application.name=orders",
				"--sm.shards.count=" + shards, "--spring.cloud.consul.enabled=false");
		this.processes.start("P0");
		check("start", shards);
		this.processes.start("P1");
		check("join", shards);
		this.processes.start("P2");
		check("join", shards);
		this.processes.kill("P1");
		check("kill", shards);
		this.processes.start("P1");
		check("join", shards);
		// the first to start is the controller
		for (String process : List.of("P0", "P2")) {
			this.processes.stop(process);
			check("stop", shards);
		}
	}

	private void check(String step, int shards) {
		Awaitility.await().atMost(Duration.ofMinutes(6)).during(Duration.ofSeconds(4)).until(() -> {
			List<Integer> held = this.processes.running().stream().map(this::held).toList();
			return !held.contains(0) && held.stream().mapToInt(Integer::intValue).sum() == shards;
		});
		for (String process : List.of("P0", "P1", "P2")) {
			List<String> lines = news(process);
			assertThat(lines).as("%s: %s", step, process)
				.hasSizeLessThanOrEqualTo(MAX_LINES)
				.noneMatch((line) -> line.contains(" WARN "));
		}
	}

	private int held(String process) {
		String log = log(process);
		String run = log.substring(Math.max(0, log.lastIndexOf("Starting " + NAME)));
		List<MatchResult> told = HOLDS.matcher(run).results().toList();
		return told.isEmpty() ? 0 : Integer.parseInt(told.get(told.size() - 1).group(1).replace(",", ""));
	}

	private List<String> news(String process) {
		List<String> lines = LINE.matcher(log(process))
			.results()
			.map(MatchResult::group)
			.filter((line) -> !line.contains(NAME))
			.toList();
		int before = this.read.getOrDefault(process, 0);
		this.read.put(process, lines.size());
		return lines.subList(before, lines.size());
	}

	private String log(String process) {
		try {
			Path log = this.processes.log(process);
			return Files.exists(log) ? Files.readString(log) : "";
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	@EnableAutoConfiguration
	@Import({ DatabaseBeans.class, Handler.class })
	static class Application {

		public static void main(String[] args) {
			SpringApplication.run(Application.class, args);
		}

	}

	@ShardHandler
	static class Handler {

		@OnShardAdd
		void add(Shard shard) {
		}

	}

}
