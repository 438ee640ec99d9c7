package dev.sm.internal.operations.event;

import java.util.ArrayList;
import java.util.List;

import dev.sm.event.ElectionEvent;
import dev.sm.event.HandoffEvent;
import dev.sm.event.ParticipantEvent;
import dev.sm.event.ShardEvent;
import dev.sm.event.SmEvent;
import dev.sm.manager.ParticipantState;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardState;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ServiceChangesTests {

	private final ServiceChanges changes = new ServiceChanges("p1");

	private List<ParticipantInfo> participants = List.of(participant("p1", ParticipantState.ACTIVE),
			participant("p2", ParticipantState.ACTIVE));

	@Test
	void whatWasThereIsNoNews() {
		assertThat(next("p2", shard("a", "p1", 1, ShardState.HELD), shard("b", null, 0, ShardState.UNPLACED)))
			.containsExactly(new ElectionEvent("s", "p2", false));
	}

	@Test
	void participantsJoinDrainResumeAndLeave() {
		next("p1");
		this.participants = List.of(participant("p2", ParticipantState.DRAINING),
				participant("p3", ParticipantState.ACTIVE));
		assertThat(next("p1")).containsExactly(event("p2", ParticipantEvent.Kind.DRAINING),
				event("p3", ParticipantEvent.Kind.JOINED), event("p1", ParticipantEvent.Kind.LEFT));
		this.participants = List.of(participant("p2", ParticipantState.ACTIVE),
				participant("p3", ParticipantState.ACTIVE));
		assertThat(next("p1")).containsExactly(event("p2", ParticipantEvent.Kind.RESUMED));
	}

	@Test
	void aHandoffIsToldFromItsDropToItsAdd() {
		next("p1", shard("a", "p1", 1, ShardState.HELD));
		assertThat(next("p1", shard("a", "p1", 1, ShardState.DROPPING)))
			.containsExactly(new HandoffEvent("s", "a", "p1", null, HandoffEvent.Kind.STARTED));
		assertThat(next("p1", shard("a", "p2", 2, ShardState.ADDING))).isEmpty();
		assertThat(next("p1", shard("a", "p2", 2, ShardState.HELD)))
			.containsExactly(new HandoffEvent("s", "a", "p1", "p2", HandoffEvent.Kind.ENDED));
	}

	@Test
	void aHandoffWhoseDropWasTooFastToSeeIsPublished() {
		next("p1", shard("a", "p1", 1, ShardState.HELD), shard("b", "p1", 2, ShardState.HELD));
		assertThat(next("p1", shard("a", "p2", 3, ShardState.HELD), shard("b", "p2", 4, ShardState.ADDING)))
			.containsExactly(new HandoffEvent("s", "a", "p1", null, HandoffEvent.Kind.STARTED),
					new HandoffEvent("s", "a", "p1", "p2", HandoffEvent.Kind.ENDED),
					new HandoffEvent("s", "b", "p1", null, HandoffEvent.Kind.STARTED));
	}

	@Test
	void aFailoverIsNoHandoff() {
		next("p1", shard("a", "p2", 1, ShardState.HELD));
		this.participants = List.of(participant("p1", ParticipantState.ACTIVE));
		assertThat(next("p1", shard("a", "p1", 2, ShardState.HELD)))
			.containsExactly(event("p2", ParticipantEvent.Kind.LEFT));
	}

	@Test
	void cancelledHandoffPublishesAnEvent() {
		next("p1", shard("a", "p1", 1, ShardState.DROPPING), shard("b", "p1", 2, ShardState.DROPPING),
				shard("c", "p1", 3, ShardState.DROPPING));
		assertThat(next("p1", shard("a", "p1", 1, ShardState.HELD), shard("c", "p1", 3, ShardState.DROPPING)))
			.containsExactly(new HandoffEvent("s", "a", "p1", "p1", HandoffEvent.Kind.CANCELLED),
					new HandoffEvent("s", "b", "p1", null, HandoffEvent.Kind.CANCELLED));
		assertThat(next("p2", shard("a", "p1", 1, ShardState.HELD), shard("c", "p1", 3, ShardState.DROPPING)))
			.containsExactly(new ElectionEvent("s", "p2", false),
					new HandoffEvent("s", "c", "p1", null, HandoffEvent.Kind.CANCELLED));
	}

	@Test
	void onlyTheControllerTellsOfHandoffs() {
		next("p2", shard("a", "p1", 1, ShardState.HELD));
		assertThat(next("p2", shard("a", "p1", 1, ShardState.DROPPING))).isEmpty();
	}

	@Test
	void failingShardsAndTheirReturnAreTold() {
		next("p1", shard("a", "p1", 1, ShardState.HELD));
		assertThat(next("p1", shard("a", null, 0, ShardState.FAILING)))
			.containsExactly(new ShardEvent("s", "a", 0, ShardEvent.Kind.FAILING, "because"));
		assertThat(next("p1", shard("a", "p2", 4, ShardState.ADDING)))
			.containsExactly(new ShardEvent("s", "a", 4, ShardEvent.Kind.PLACED, "because"));
	}

	@Test
	void shardThatIsAboutToBeGivenIsNoNews() {
		next("p1");
		ShardInfo waiting = new ShardInfo("a", null, 0, ShardState.UNPLACED, 0, "");
		assertThat(next("p1", waiting)).isEmpty();
		assertThat(next("p1", shard("a", null, 0, ShardState.UNPLACED)))
			.containsExactly(new ShardEvent("s", "a", 0, ShardEvent.Kind.UNPLACED, "because"));
		assertThat(next("p1", waiting)).isEmpty();
		assertThat(next("p1", shard("a", "p2", 4, ShardState.HELD)))
			.containsExactly(new ShardEvent("s", "a", 4, ShardEvent.Kind.PLACED, "because"));
	}

	private List<SmEvent> next(String controller, ShardInfo... shards) {
		return new ArrayList<>(
				this.changes.advanceTo(new ServiceDescription("s", 1, controller, this.participants, List.of(shards))));
	}

	private static ParticipantEvent event(String id, ParticipantEvent.Kind kind) {
		return new ParticipantEvent("s", id, kind);
	}

	private static ParticipantInfo participant(String id, ParticipantState state) {
		return new ParticipantInfo(id, null, "", 1, state, 0, 0, "1.0.0", 1);
	}

	private static ShardInfo shard(String id, @Nullable String owner, long epoch, ShardState state) {
		return new ShardInfo(id, owner, epoch, state, 0, "because");
	}

}
