package dev.sm.docs;

import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SimulatedParticipant;
import dev.sm.testkit.SmTest;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

// tag::test[]
@SmTest(value = Carts.class, participants = 2)
class CartsTests {

	@Test
	void aCartMovesWithItsShard(SimulatedCluster cluster) {
		SimulatedParticipant first = cluster.ownerOfKey("ada");
		first.bean(Carts.class).add("ada", "tea");
		first.stop();
		cluster.settle();
		assertThat(cluster.ownerOfKey("ada").bean(Carts.class).show("ada").items()).containsExactly("tea");
	}

}
// end::test[]
