package dev.sm.docs;

import dev.sm.docs.Wallets.Booking;
import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SmTest;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

@SmTest(value = Wallets.class, participants = 2)
class WalletsTests {

	@Test
	void aRetryAfterACrashGetsTheFirstAnswer(SimulatedCluster cluster) {
		book(cluster, "a", 2000);
		cluster.ownerOfKey("ada").kill();
		cluster.settle();
		assertThat(book(cluster, "b", -500)).isEqualTo(new Booking(true, 1500));
		assertThat(book(cluster, "a", 2000)).isEqualTo(new Booking(true, 2000));
	}

	@Test
	void aRefusedPaymentStaysRefusedAfterADeposit(SimulatedCluster cluster) {
		book(cluster, "a", -500);
		book(cluster, "b", 2000);
		assertThat(book(cluster, "a", -500)).isEqualTo(new Booking(false, 0));
	}

	private static Booking book(SimulatedCluster cluster, String requestId, long cents) {
		return cluster.ownerOfKey("ada").bean(Wallets.class).book("ada", requestId, cents);
	}

}
