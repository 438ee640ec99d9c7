package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardLoad;
import dev.sm.shard.Shard;
import dev.sm.testkit.SimulatedCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A new controller, whose predecessor has stopped, does not know yet what the shards
 * weigh that have just moved.
 */
@Tag("full")
class NewControllerLoadsTests {

	private static final List<String> IDS = List.of("p1", "p2", "p3");

	@ParameterizedTest
	@ValueSource(strings = { "p1", "p2", "p3" })
	void exchangesNothingForTheSakeOfLoadsThatItDoesNotKnow(String stopped) {
		try (SimulatedCluster cluster = cluster()) {
			IDS.forEach(cluster::start);
			cluster.settle();
			cluster.advance(Duration.ofMinutes(8));
			cluster.settle();
			Map<String, Set<String>> before = cluster.held();
			cluster.participant(stopped).stop();
			cluster.advance(Duration.ofSeconds(8));
			Map<String, Set<String>> after = cluster.held();
			IDS.stream().filter((id) -> !id.equals(stopped)).forEach((id) -> {
				Set<String> lost = new HashSet<>(before.get(id));
				lost.removeAll(after.get(id));
				assertThat(lost).as("what %s has lost while %s stopped", id, stopped).isEmpty();
			});
			cluster.start(stopped);
			cluster.advance(Duration.ofSeconds(20));
			assertThat(cluster.held().get(stopped)).as("who has nothing is given some").isNotEmpty();
		}
	}

	private static SimulatedCluster cluster() {
		return SimulatedCluster.builder()
			.service("test", 64)
			.handlerTimeout(Duration.ofSeconds(2))
			.sessionTtl(Duration.ofSeconds(4))
			.seed(1)
			.beans(null, Uneven.class)
			.build();
	}

	/** Three shards for each of three participants weigh as much as all others. */
	@ShardHandler("test")
	static class Uneven {

		@ShardLoad
		double load(Shard shard) {
			return (Integer.parseInt(shard.id()) < 9) ? 20 : 1;
		}

	}

}
