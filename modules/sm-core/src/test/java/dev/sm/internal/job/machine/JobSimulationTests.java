package dev.sm.internal.job.machine;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;

import dev.sm.internal.job.machine.JobSimulation.Fault;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The guarantees of jobs in a {@link JobSimulation}. {@code -Dtest.simulation.seeds=N}
 * runs more seeds, and {@code -Dtest.simulation.first=S} replays one.
 */
class JobSimulationTests {

	private static final Logger logger = LoggerFactory.getLogger(JobSimulationTests.class);

	private static final long SEEDS = Long.getLong("test.simulation.seeds", 15);

	private static final long FIRST = Long.getLong("test.simulation.first", 1);

	@Test
	void guaranteesHoldForEverySeed() {
		long begun = System.nanoTime();
		List<String> failures = new CopyOnWriteArrayList<>();
		long runs = LongStream.range(FIRST, FIRST + SEEDS)
			.parallel()
			.map((seed) -> (failures.size() < 10) ? run(seed, failures) : 0)
			.sum();
		assertThat(failures).as("seeds that fail, with their traces in the log").isEmpty();
		logger.info("{} seeds, {} runs, {} seeds a minute", SEEDS, runs,
				SEEDS * 60_000_000_000L / (System.nanoTime() - begun));
		assertThat(runs).isGreaterThan((SEEDS - 1) * 20);
	}

	private static long run(long seed, List<String> failures) {
		try {
			return JobSimulation.run(seed, Fault.NONE);
		}
		catch (AssertionError | RuntimeException ex) {
			logger.error("Seed {}:\n{}", seed, String.join("\n", JobSimulation.trace(seed, Fault.NONE)));
			failures.add(seed + ": " + ex);
			return 0;
		}
	}

	@ParameterizedTest(name = "{1}")
	@CsvSource(textBlock = """
			1083, a run is given up whose due time comes from a clock that was hours ahead
			3842, a run is given up whose due time comes from a clock that was months ahead
			7603, a job is switched off and on again while its owners wait for a run that has crashed
			54324, a shard is handed over between a crash that nobody has recorded and the next attempt
			""")
	void guaranteesHoldInRareSituations(long seed, String situation) {
		assertThat(JobSimulation.run(seed, Fault.NONE)).as(situation).isPositive();
	}

	@ParameterizedTest
	@Tag("nightly")
	@EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
	void plantedFaultIsCaught(Fault fault) {
		assertThatExceptionOfType(AssertionError.class)
			.isThrownBy(() -> LongStream.range(1, 2000).forEach((seed) -> JobSimulation.run(seed, fault)))
			.withMessageMatching("(?s)J[1-6]: .*");
	}

	@Test
	void aSeedReplaysExactly() {
		List<String> trace = JobSimulation.trace(FIRST, Fault.NONE);
		assertThat(trace).hasSizeGreaterThan(20).isEqualTo(JobSimulation.trace(FIRST, Fault.NONE));
	}

}
