package dev.sm.internal.ownership.view;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

import dev.sm.internal.simulation.TestSettings;
import dev.sm.shard.Ownership;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What each instance receives: an instance that neither routes nor computes the
 * assignment needs little, however many others there are.
 */
class LeanWatchTests {

	private static final Logger logger = LoggerFactory.getLogger(LeanWatchTests.class);

	private static final int PARTICIPANTS = Integer.getInteger("sm.watch.participants", 25);

	private static final int FEW_PARTICIPANTS = 6;

	private final ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 4 * PARTICIPANTS));

	@Test
	@Tag("full")
	void participantReceivesOnlyItsOwnChanges() {
		List<ScriptedCluster.Member> lean = join(PARTICIPANTS);
		ScriptedCluster.Member observer = this.cluster.start("observer", true);
		long before = sum(lean, ScriptedCluster.Member::eventsReceived);
		long beforeBytes = sum(lean, ScriptedCluster.Member::bytesReceived);
		long all = observer.eventsReceived();
		long allBytes = observer.bytesReceived();
		this.cluster.endSession(lean.get(2).crash());
		this.cluster.pass(Duration.ofSeconds(1));
		double others = PARTICIPANTS - 1;
		double received = (sum(lean, ScriptedCluster.Member::eventsReceived) - before) / others;
		long receivedByObserver = observer.eventsReceived() - all;
		logger.info("a crash among {} participants: {} events of {} bytes to one that looks at all, {} of {} to others",
				PARTICIPANTS, receivedByObserver, observer.bytesReceived() - allBytes, received,
				(sum(lean, ScriptedCluster.Member::bytesReceived) - beforeBytes) / others);
		assertThat(received).isLessThan(receivedByObserver / 4.0);
		assertThat(observer.machine().snapshot().assignment().owners()).hasSize(4 * PARTICIPANTS);
		assertThat(lean.get(1).machine().isFullySynced()).isFalse();
	}

	@Test
	@Tag("full")
	void startCausesEventsInProportionToParticipantsAndNotToTheirSquare() {
		long lean = sum(join(PARTICIPANTS), ScriptedCluster.Member::eventsReceived);
		ScriptedCluster.Member controller = this.cluster.members().get(0);
		logger.info("{} participants start: {} events to the controller, {} to each other one on average", PARTICIPANTS,
				controller.eventsReceived(), lean / (PARTICIPANTS - 1));
		assertThat(lean).isLessThan(controller.eventsReceived() * 3);
	}

	@Test
	void controllerKnowsAllAndItsSuccessorAfterIt() {
		List<ScriptedCluster.Member> members = join(FEW_PARTICIPANTS);
		assertThat(members.get(0).machine().isFullySynced()).isTrue();
		this.cluster.endSession(members.get(0).crash());
		this.cluster.pass(Duration.ofSeconds(1));
		List<ScriptedCluster.Member> whole = this.cluster.members()
			.stream()
			.filter((member) -> member.machine().isFullySynced())
			.toList();
		assertThat(whole).hasSize(1);
		assertThat(whole.get(0).machine().snapshot().assignment().owners()).hasSize(4 * PARTICIPANTS);
	}

	@Test
	void whoAsksKnowsAllFromThenOn() {
		List<ScriptedCluster.Member> members = join(FEW_PARTICIPANTS);
		members.get(3).deliver(new ServiceEvent.WatchAll());
		this.cluster.run();
		assertThat(members.get(3).machine().isFullySynced()).isTrue();
		assertThat(members.get(3).machine().snapshot().assignment().owners()).hasSize(4 * PARTICIPANTS);
		this.cluster.endSession(members.get(5).crash());
		this.cluster.pass(Duration.ofSeconds(1));
		Map<String, Ownership> owners = members.get(3).machine().snapshot().assignment().owners();
		assertThat(owners).hasSize(4 * PARTICIPANTS);
		members.get(3).heldShards().forEach((shard) -> assertThat(owners.get(shard).participantId()).isEqualTo("p3"));
	}

	private List<ScriptedCluster.Member> join(int participants) {
		List<ScriptedCluster.Member> members = new ArrayList<>();
		for (int i = 0; i < participants; i++) {
			members.add(this.cluster.start("p" + i, false));
		}
		return members;
	}

	/** Over all but the controller. */
	private static long sum(List<ScriptedCluster.Member> members, ToLongFunction<ScriptedCluster.Member> value) {
		return members.subList(1, members.size()).stream().mapToLong(value).sum();
	}

}
