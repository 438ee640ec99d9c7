package dev.sm.docs;

import java.util.List;

import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SimulatedParticipant;
import dev.sm.testkit.SmTest;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

// tag::test[]
@SmTest(value = CartShards.class, service = "carts", shards = 4, participants = 2)
class CartShardsTests {

	@Test
	void cartsMoveWithTheirShard(SimulatedCluster cluster) {
		SimulatedParticipant first = cluster.participant("p1");
		String shard = first.held().iterator().next();
		first.bean(CartShards.class).put(shard, "ada", "x".repeat(100_000));
		cluster.drain("p1");
		cluster.settle();
		List<String> items = cluster.participant("p2").bean(CartShards.class).items(shard, "ada");
		assertThat(items).hasSize(1);
	}

}
// end::test[]
