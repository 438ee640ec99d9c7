package dev.sm.internal.services.pushgateway;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Gateways have one letter each, and a ring is its members, inactive and away ones. A
 * capital letter is another address of the same gateway.
 */
class MembershipTests {

	private final Membership membership = new Membership();

	@Test
	void aCandidateJoinsOnlyAfterACleanupHasListedIt() {
		probe(1, "ab", "c");
		assertThat(next(ring("a", "", ""), "abc")).isEqualTo(ring("a", "b", "c"));
		assertThat(next(ring("a", "b", "c"), "abc", cleaned("a", ""), true)).isEqualTo(ring("a", "b", "c"));
		assertThat(next(ring("a", "b", "c"), "abc", cleaned("ab", "b"), false)).isEqualTo(ring("ab", "", "c"));
	}

	@Test
	void withoutALiveMemberCandidatesDoNotWaitLongForTheCleanup() {
		probe(2, "b", "a");
		assertThat(next(ring("a", "b", ""), "ab")).isEqualTo(ring("a", "b", ""));
		assertThat(next(ring("a", "b", ""), "ab", Inventory.NONE, true)).isEqualTo(ring("b", "", "a"));
	}

	@Test
	void oneProbeThatFailsIsForgiven() {
		probe(1, "a", "bcd");
		assertThat(next(ring("ab", "c", "d"), "ab")).isEqualTo(ring("ab", "c", "d"));
		probe(1, "a", "bcd");
		assertThat(next(ring("ab", "c", "d"), "ab")).isEqualTo(ring("a", "", "bcd"));
	}

	@Test
	void aDeadMemberLeavesEvenIfDiscoveryKnowsNoGateway() {
		probe(2, "a", "b");
		assertThat(next(ring("ab", "", ""), "")).isEqualTo(ring("a", "", "b"));
	}

	@Test
	void theLastGatewaysStayInTheRing() {
		probe(2, "", "ab");
		assertThat(next(ring("ab", "", ""), "ab")).isEqualTo(ring("ab", "", ""));
		assertThat(ring("ab", "", "").without("a").without("b")).isEqualTo(ring("b", "", "a"));
	}

	@Test
	void aRetiredGatewayStaysUntilItIsFoundEmptyAfterItsLastPush() {
		probe(1, "ab", "");
		assertThat(next(ring("ab", "", ""), "a", cleaned("ab", "b"), false)).isEqualTo(ring("a", "b", ""));
		assertThat(next(ring("a", "b", ""), "a", cleaned("ab", ""), false)).isEqualTo(ring("a", "b", ""));
		assertThat(next(ring("a", "b", ""), "a", cleaned("ab", "b"), false)).isEqualTo(ring("a", "", ""));
	}

	@Test
	void aSilentGatewayIsForgottenOnlyIfNobodyExpectsItBack() {
		probe(100, "a", "bc");
		assertThat(next(ring("a", "", "bc"), "ab")).isEqualTo(ring("a", "", "b"));
	}

	@Test
	void aSecondAddressOfAGatewayStaysOutOfTheRing() {
		probe(1, "aAb", "");
		assertThat(next(ring("ab", "", ""), "aAb")).isEqualTo(ring("ab", "", ""));
		assertThat(next(ring("aAb", "", ""), "aAb")).isEqualTo(ring("Ab", "", ""));
		assertThat(next(ring("b", "", "aA"), "aAb")).isEqualTo(ring("b", "A", ""));
	}

	@Test
	void aNewAddressOfAMemberReplacesTheFormerOne() {
		probe(1, "aAb", "");
		assertThat(next(ring("ab", "", ""), "Ab")).isEqualTo(ring("Ab", "", ""));
	}

	@Test
	void aNewAddressWaitsWhileItCannotBeComparedWithAMember() {
		probe(1, "Ab", "a");
		assertThat(next(ring("ab", "", ""), "aAb")).isEqualTo(ring("ab", "", "A"));
	}

	@Test
	void aRingIsReadAsItWasWritten() {
		GatewayRing ring = GatewayRing.of(Map.of("a:1", 100, "[::1]:9091", 0), Set.of("b:1"), Set.of("c:1"));
		assertThat(GatewayRing.decode(ring.encode())).isEqualTo(ring);
		assertThat(GatewayRing.decode("pushgateway-ring 1\nmember a 100\nleaving b")).isEqualTo(ring("a", "b", ""));
		assertThatIllegalArgumentException().isThrownBy(() -> GatewayRing.decode("something"));
		assertThatIllegalArgumentException().isThrownBy(() -> GatewayRing.decode("pushgateway-ring 1\nmember a:1"));
	}

	private void probe(int times, String healthy, String failing) {
		Map<String, String> processes = new HashMap<>();
		nodes(healthy).forEach((node) -> processes.put(node, node.toLowerCase(Locale.ROOT)));
		for (int i = 0; i < times; i++) {
			this.membership.recordProbes(nodes(healthy + failing), processes);
		}
	}

	private GatewayRing next(GatewayRing ring, String known) {
		return next(ring, known, Inventory.NONE, false);
	}

	private GatewayRing next(GatewayRing ring, String known, Inventory cleaned, boolean overdue) {
		return this.membership.next(ring, ring(known, "", "").members(), known::contains, cleaned, overdue);
	}

	private static Inventory cleaned(String listed, String empty) {
		return new Inventory(nodes(listed), nodes(empty), List.of(), List.of(), List.of(), 0, Map.of(), List.of());
	}

	private static GatewayRing ring(String members, String inactive, String away) {
		Map<String, Integer> weights = new HashMap<>();
		nodes(members).forEach((node) -> weights.put(node, 100));
		return GatewayRing.of(weights, nodes(inactive), nodes(away));
	}

	private static Set<String> nodes(String letters) {
		return letters.isEmpty() ? Set.of() : Set.of(letters.split(""));
	}

}
