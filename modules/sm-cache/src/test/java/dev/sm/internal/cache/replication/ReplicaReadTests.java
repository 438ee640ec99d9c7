package dev.sm.internal.cache.replication;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link ReplicaRead}.
 */
class ReplicaReadTests {

	private static final byte[] VALUE = { 1 };

	private static final int[] ONE = { 0 };

	@Test
	void oneNodeIsAskedAndItsValueIsTheResult() {
		ReplicaRead read = new ReplicaRead(3, 0, 1, 2, true);
		assertThat(read.start()).containsExactly(0);
		assertThat(read.onResponse(0, ONE, List.of(VALUE))).isEmpty();
		assertThat(read.done()).isTrue();
		assertThat(read.isDecided()).isTrue();
		assertThat(read.values()).containsExactly(VALUE);
		assertThat(read.repairs()).isEmpty();
	}

	@Test
	void failureAsksTheNextAndSlownessToo() {
		ReplicaRead read = new ReplicaRead(3, 0, 1, 1, true);
		read.start();
		assertThat(read.onFailure()).containsExactly(1);
		assertThat(read.onSlow()).containsExactly(2);
		assertThat(read.canHedge()).isFalse();
		assertThat(read.onFailure()).isEmpty();
		assertThat(read.done()).isFalse();
		read.onResponse(2, ONE, List.of(VALUE));
		assertThat(read.done()).isTrue();
	}

	@Test
	void missAsksAllOthersAndTheNodeThatLacksItIsRepaired() {
		ReplicaRead read = new ReplicaRead(3, 0, 1, 2, true);
		read.start();
		assertThat(read.onResponse(0, ONE, Arrays.asList((byte[]) null))).containsExactly(1, 2);
		read.onResponse(2, ONE, List.of(VALUE));
		assertThat(read.done()).isTrue();
		assertThat(read.repairs()).containsExactly(new ReplicaRead.Miss(0, 0));
	}

	@Test
	void missIsTheResultOnceEnoughNodesLackIt() {
		ReplicaRead read = new ReplicaRead(3, 0, 1, 2, true);
		read.start();
		read.onResponse(0, ONE, Arrays.asList((byte[]) null));
		read.onFailure();
		assertThat(read.isDecided()).isFalse();
		assertThat(read.done()).isFalse();
		read.onResponse(2, ONE, Arrays.asList((byte[]) null));
		assertThat(read.done()).isTrue();
		assertThat(read.isDecided()).isTrue();
	}

	@Test
	void missOfOneNodeIsTheResultByChoice() {
		ReplicaRead read = new ReplicaRead(3, 0, 1, 2, false);
		read.start();
		assertThat(read.onResponse(0, ONE, Arrays.asList((byte[]) null))).isEmpty();
		assertThat(read.done()).isTrue();
		assertThat(read.isDecided()).isTrue();
	}

	@Test
	void nodesInReserveAreAskedOneByOneWhenTheOthersCannotDecide() {
		ReplicaRead read = new ReplicaRead(1, 2, 1, 2, true);
		assertThat(read.start()).containsExactly(0);
		assertThat(read.onSlow()).as("for speed they are not").isEmpty();
		assertThat(read.onResponse(0, ONE, Arrays.asList((byte[]) null))).containsExactly(1);
		assertThat(read.done()).isFalse();
		assertThat(read.onFailure()).containsExactly(2);
		assertThat(read.onResponse(2, ONE, Arrays.asList((byte[]) null))).isEmpty();
		assertThat(read.done()).isTrue();
		assertThat(read.isDecided()).isTrue();
	}

	@Test
	void nodesInReserveAreNotAskedForWhatIsKnown() {
		ReplicaRead read = new ReplicaRead(2, 1, 1, 1, true);
		read.start();
		assertThat(read.onResponse(0, ONE, Arrays.asList((byte[]) null))).containsExactly(1);
		assertThat(read.onFailure()).isEmpty();
		assertThat(read.done()).isTrue();
		assertThat(read.isDecided()).isTrue();
	}

	@Test
	void nodeThatIsLateIsNotWaitedForOnceEnoughOthersLackTheKey() {
		ReplicaRead read = new ReplicaRead(3, 0, 1, 2, true);
		read.start();
		assertThat(read.onLate()).containsExactly(1);
		assertThat(read.onResponse(1, ONE, Arrays.asList((byte[]) null))).containsExactly(2);
		assertThat(read.done()).isFalse();
		read.onResponse(2, ONE, Arrays.asList((byte[]) null));
		assertThat(read.done()).isTrue();
		assertThat(read.isDecided()).isTrue();
	}

	@ParameterizedTest
	@ValueSource(longs = { 1, 2, 3, 4, 5, 6 })
	void readAlwaysTerminatesAndFindsTheValueIfAnyLiveReplicaHasIt(long seed) {
		Random random = new Random(seed);
		for (int round = 0; round < 500; round++) {
			int nodes = 1 + random.nextInt(4);
			boolean[] has = new boolean[nodes];
			boolean[] dead = new boolean[nodes];
			boolean found = false;
			for (int i = 0; i < nodes; i++) {
				has[i] = random.nextBoolean();
				dead[i] = random.nextInt(3) == 0;
				found |= has[i] && !dead[i];
			}
			ReplicaRead read = new ReplicaRead(nodes, 0, 1, 1, true);
			List<Integer> open = new ArrayList<>(read.start());
			while (!read.done()) {
				assertThat(open).as("seed " + seed).isNotEmpty();
				if (random.nextInt(4) == 0) {
					open.addAll(read.onSlow());
				}
				int node = open.remove(random.nextInt(open.size()));
				open.addAll(dead[node] ? read.onFailure()
						: read.onResponse(node, ONE, Arrays.asList(has[node] ? VALUE : null)));
			}
			assertThat(read.values().get(0) != null).as("seed " + seed + ", round " + round).isEqualTo(found);
		}
	}

}
