package dev.sm.internal.routing.forward;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

import dev.sm.routing.ShardOwner;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ForwardingDecisionTests {

	@Test
	void anotherOwnerIsATarget() {
		assertThat(step(owner("p2", 5), 0, 0).target()).isEqualTo(owner("p2", 5));
	}

	@Test
	void nobodyAndOneselfAreWaitedFor() {
		assertThat(ForwardingDecision.of("7", Optional.empty(), false, "p1", 0, 0, 3, null))
			.isEqualTo(new ForwardingDecision(null, 503, "shard 7 currently has no owner"));
		assertThat(step(owner("p1", 5), 0, 0).target()).isNull();
	}

	@Test
	void aShardThatHasComeHereWhileARequestWaitedIsServedHere() {
		assertThat(ForwardingDecision.of("7", Optional.of(owner("p1", 5)), true, "p1", 0, 0, 3, null).target())
			.isEqualTo(owner("p1", 5));
	}

	@Test
	void whoKnowsLessThanTheSenderWaits() {
		assertThat(step(owner("p2", 5), 1, 6).target()).isNull();
		assertThat(step(owner("p2", 5), 1, 5).target()).isNull();
		assertThat(step(owner("p2", 7), 1, 6).target()).isNotNull();
	}

	@Test
	void hopsAreBounded() {
		assertThat(step(owner("p2", 5), 3, 1)).satisfies((step) -> {
			assertThat(step.target()).isNull();
			assertThat(step.refusal()).isEqualTo(508);
		});
	}

	@Test
	void anOwnerThatFailedIsNotAskedAgain() {
		assertThat(
				ForwardingDecision.of("7", Optional.of(owner("p2", 5)), false, "p1", 0, 0, 3, owner("p2", 5)).target())
			.isNull();
		assertThat(
				ForwardingDecision.of("7", Optional.of(owner("p2", 6)), false, "p1", 0, 0, 3, owner("p2", 5)).target())
			.isNotNull();
	}

	/** Whatever each instance believes, no request is forwarded for ever. */
	@Test
	void noRequestGoesRound() {
		Random random = new Random(7);
		for (int run = 0; run < 2000; run++) {
			List<ShardOwner> beliefs = new ArrayList<>();
			for (int instance = 0; instance < 4; instance++) {
				beliefs.add(owner("p" + random.nextInt(4), 1 + random.nextInt(6)));
			}
			int at = random.nextInt(4);
			int hops = 0;
			long epoch = 0;
			ForwardingDecision step = ForwardingDecision.of("7", Optional.of(beliefs.get(at)), false, "p" + at, 0, 0,
					Integer.MAX_VALUE, null);
			while (step.target() != null) {
				assertThat(step.target().epoch()).isGreaterThan(epoch);
				epoch = step.target().epoch();
				at = Integer.parseInt(step.target().participantId().substring(1));
				assertThat(++hops).isLessThanOrEqualTo(6);
				step = ForwardingDecision.of("7", Optional.of(beliefs.get(at)), false, "p" + at, hops, epoch,
						Integer.MAX_VALUE, null);
			}
		}
	}

	private static ForwardingDecision step(ShardOwner owner, int count, long epoch) {
		return ForwardingDecision.of("7", Optional.of(owner), false, "p1", count, epoch, 3, null);
	}

	private static ShardOwner owner(String participant, long epoch) {
		return new ShardOwner("7", participant, URI.create("http://" + participant), epoch, ShardOwner.Role.OWNER);
	}

}
