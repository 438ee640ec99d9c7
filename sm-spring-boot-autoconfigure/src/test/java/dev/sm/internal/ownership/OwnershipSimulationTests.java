package dev.sm.internal.ownership;

import java.util.List;
import java.util.stream.LongStream;

import dev.sm.internal.ownership.simulation.OwnershipSimulation;
import dev.sm.internal.ownership.simulation.SimulatedMachines;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The machines of production in many seeded clusters. {@code -Dtest.simulation.seeds=N}
 * runs more of them, {@code -Dtest.simulation.first=S} from another seed on; a failing
 * seed is printed with the end of its trace.
 */
class OwnershipSimulationTests {

	private static final Logger logger = LoggerFactory.getLogger(OwnershipSimulationTests.class);

	private static final long SEEDS = Long.getLong("test.simulation.seeds", 250);

	private static final long FIRST = Long.getLong("test.simulation.first", 1);

	@Test
	void guaranteesHoldForEverySeed() {
		long begun = System.nanoTime();
		long steps = LongStream.range(FIRST, FIRST + SEEDS)
			.map((seed) -> run(seed, (seed % 7 == 4) ? SimulatedMachines.BUSY : machines(seed)))
			.sum();
		logger.info("{} seeds, {} steps, {} seeds a minute", SEEDS, steps,
				SEEDS * 60_000_000_000L / (System.nanoTime() - begun));
		assertThat(steps).isGreaterThan(SEEDS * 1000);
	}

	/**
	 * A shard added again at the epoch at which it was dropped; a document that could not
	 * be read replaced by one for a standby; an order to give to a next owner that came
	 * into force when the next owner was to prepare no longer; two registrations
	 * overwritten at once; a state left for the next owner a second time, by a request
	 * that arrived late; shards assigned in a store that had just lost everything, by an
	 * instance that had read nothing before. And epochs that fell in such a store, where
	 * the only instance had just started and its clock was behind: nobody can know
	 * better. And a state that two owners got, which affinity allows.
	 */
	@ParameterizedTest
	@ValueSource(longs = { 201656, 201820, 202682, 207135, 400720, 502658, 600104, 701486 })
	void guaranteesHoldWhereTheyDidNot(long seed) {
		assertThat(run(seed, SimulatedMachines.PRODUCTION)).isPositive();
	}

	/**
	 * A cleared store, and a controller that had never seen an epoch (three seeds). A
	 * late response that took a cached document back (two). A state that was written
	 * again after a write without a response.
	 */
	@ParameterizedTest
	@ValueSource(longs = { 1004764, 1014575, 1018883, 1007929, 1014137, 1010881 })
	void guaranteesHoldAfterLateResponsesAndLostData(long seed) {
		assertThat(run(seed, machines(seed))).isPositive();
	}

	@Test
	void aSeedReplaysExactly() {
		List<String> trace = OwnershipSimulation.trace(FIRST, SimulatedMachines.PRODUCTION);
		assertThat(trace).hasSizeGreaterThan(100)
			.isEqualTo(OwnershipSimulation.trace(FIRST, SimulatedMachines.PRODUCTION));
	}

	private static SimulatedMachines machines(long seed) {
		return (seed % 7 == 5) ? SimulatedMachines.UNPREPARED
				: (seed % 7 == 6) ? SimulatedMachines.BLOCKING : SimulatedMachines.PRODUCTION;
	}

	private static long run(long seed, SimulatedMachines machines) {
		OwnershipSimulation.Result result = OwnershipSimulation.run(seed, machines);
		assertThat(result.violation()).as(() -> result.report(Integer.getInteger("sm.simulation.trace", 120))).isNull();
		return result.steps();
	}

}
