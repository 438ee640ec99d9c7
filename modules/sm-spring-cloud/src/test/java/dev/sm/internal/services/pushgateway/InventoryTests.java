package dev.sm.internal.services.pushgateway;

import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** One group, which belongs on the gateway b. */
class InventoryTests {

	@Test
	void theOnlyCopyIsNeverOutdated() {
		Inventory inventory = inventory(Map.of("a", copy("a", 1), "b", List.of()));
		assertThat(inventory.outdated()).isEmpty();
		assertThat(inventory.duplicates()).isZero();
		assertThat(inventory.misplaced()).isEqualTo(copy("a", 1));
		assertThat(inventory.empty()).containsExactly("b");
	}

	@Test
	void anOlderCopyElsewhereIsOutdated() {
		Inventory inventory = inventory(Map.of("a", copy("a", 1), "b", copy("b", 2)));
		assertThat(inventory.outdated()).isEqualTo(copy("a", 1));
		assertThat(inventory.duplicates()).isOne();
		assertThat(inventory.misplaced()).isEmpty();
	}

	@Test
	void anOlderCopyStaysWhereAPushMayBeOnItsWay() {
		Inventory inventory = inventory(Map.of("a", copy("a", 1), "b", copy("b", 2), "c", copy("c", 3)));
		assertThat(inventory.outdated()).isEqualTo(copy("a", 1));
		assertThat(inventory.duplicates()).isOne();
		assertThat(inventory.misplaced()).isEqualTo(copy("c", 3));
	}

	private static Inventory inventory(Map<String, List<GroupCopy>> lists) {
		return Inventory.of(lists, (copy) -> copy.node().equals("b"));
	}

	private static List<GroupCopy> copy(String node, double pushedAt) {
		return List.of(new GroupCopy(node, GroupKey.parse("/metrics/job/j"), pushedAt, ""));
	}

}
