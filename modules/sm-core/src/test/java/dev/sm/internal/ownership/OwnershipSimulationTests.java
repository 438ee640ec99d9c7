package dev.sm.internal.ownership;

import java.util.List;
import java.util.stream.LongStream;

import dev.sm.internal.ownership.simulation.MutatedCode;
import dev.sm.internal.ownership.simulation.Mutation;
import dev.sm.internal.ownership.simulation.OwnershipSimulation;
import dev.sm.internal.ownership.simulation.SimulatedMachines;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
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

	private static final long SEEDS = Long.getLong("test.simulation.seeds", 5);

	private static final long FIRST = Long.getLong("test.simulation.first", 1);

	@Test
	void guaranteesHoldForEverySeed() {
		long begun = System.nanoTime();
		long steps = LongStream.range(FIRST, FIRST + SEEDS).map((seed) -> run(seed, machines(seed))).sum();
		logger.info("{} seeds, {} steps, {} seeds a minute", SEEDS, steps,
				SEEDS * 60_000_000_000L / (System.nanoTime() - begun));
		assertThat(steps).isGreaterThan(SEEDS * 1000);
	}

	@Test
	@Tag("full")
	@ExtendWith(MutatedCode.class)
	void guaranteesHoldIfShardsMoveWithoutBeingPrepared() {
		Mutation.activate(Mutation.ANY_NUMBER_IS_MANY);
		for (long seed = FIRST; seed <= FIRST + SEEDS / 7; seed++) {
			run(seed, SimulatedMachines.UNPREPARED);
		}
	}

	@Test
	@Tag("full")
	void aSeedReplaysExactly() {
		List<String> trace = OwnershipSimulation.trace(FIRST, SimulatedMachines.PRODUCTION);
		assertThat(trace).hasSizeGreaterThan(100)
			.isEqualTo(OwnershipSimulation.trace(FIRST, SimulatedMachines.PRODUCTION));
	}

	private static SimulatedMachines machines(long seed) {
		return switch ((int) (seed % 7)) {
			case 4 -> SimulatedMachines.BUSY;
			case 2, 5 -> SimulatedMachines.CALLED;
			default -> SimulatedMachines.PRODUCTION;
		};
	}

	private static long run(long seed, SimulatedMachines machines) {
		OwnershipSimulation.Result result = OwnershipSimulation.run(seed, machines);
		assertThat(result.violation()).as(() -> result.report(Integer.getInteger("sm.simulation.trace", 120))).isNull();
		return result.steps();
	}

}
