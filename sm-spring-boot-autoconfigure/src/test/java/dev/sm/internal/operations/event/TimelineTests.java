package dev.sm.internal.operations.event;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

import dev.sm.event.NodeEvent;
import dev.sm.event.OperatorAction;
import dev.sm.event.OperatorAction.Outcome;
import dev.sm.internal.operations.event.TimelineEntry.Level;
import dev.sm.manager.ParticipantState;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardState;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

class TimelineTests {

	private static final int SHARDS = 12;

	private long now = 1_000_000;

	private final Timeline timeline = new Timeline(() -> this.now, Duration.ofSeconds(10));

	private final Map<String, ServiceChanges> changes = new TreeMap<>();

	private final Map<String, ParticipantState> states = new TreeMap<>(
			Map.of("p1", ParticipantState.ACTIVE, "p2", ParticipantState.ACTIVE));

	private final Map<Integer, ShardInfo> shards = new TreeMap<>();

	private String controller = "p1";

	TimelineTests() {
		own(0, SHARDS, "p1", ShardState.HELD, "");
		own(0, SHARDS / 2, "p2", ShardState.HELD, "");
		observe();
	}

	@Test
	void whatWasThereIsNoNews() {
		assertThat(settled()).isEmpty();
		assertThat(this.timeline.ownedSinceEpochMillis("s", "1")).isNull();
	}

	@Test
	void movesAreOneEntryWithTheReasonOfTheController() {
		this.states.put("p3", ParticipantState.ACTIVE);
		observe();
		own(0, 2, "p3", ShardState.ADDING, "for balance");
		observeAfter(100);
		own(0, 2, "p3", ShardState.HELD, "for balance");
		own(6, 8, "p3", ShardState.HELD, "for balance");
		observeAfter(400);
		assertThat(this.timeline.ownedSinceEpochMillis("s", "7")).isEqualTo(this.now);
		List<TimelineEntry> entries = settled();
		assertThat(entries).extracting(TimelineEntry::title).containsExactly("4 shards of s moved", "p3 joined");
		TimelineEntry entry = entries.get(0);
		assertThat(entry.text()).isEqualTo("The move to p3 took 0.4 s (for balance)");
		assertThat(entry.until()).isPositive();
		assertThat(this.timeline.details(entry.number()).moves()).hasSize(4)
			.allMatch((move) -> move.to().equals("p3") && move.reason().equals("for balance"));
		assertThat(this.timeline.takeHandoffs().count()).isEqualTo(4);
	}

	@Test
	void movesAreLoggedOnceWhenNoHandoffIsInProgress() {
		own(0, 2, "p1", ShardState.HELD, "for balance");
		own(6, 8, "p1", ShardState.DROPPING, "pinned to 'p2'");
		observe();
		this.now += 10_000;
		assertThat(this.timeline.settle()).isEmpty();
		own(6, 7, "p2", ShardState.HELD, "pinned to 'p2'");
		own(7, 8, "p2", ShardState.HELD, "for balance");
		observe();
		assertThat(this.timeline.settle()).isEmpty();
		this.now += 2000;
		assertThat(this.timeline.settle()).extracting(TimelineEntry::text)
			.containsExactly("The move to 2 participants took 10 s (for balance, among other reasons)");
		assertThat(this.timeline.settle()).isEmpty();
		assertThat(this.timeline.isBusy()).isFalse();
	}

	@Test
	void shardThatMovesTwiceInOneEntryIsCountedOnce() {
		own(0, SHARDS, "p1", ShardState.HELD, "for balance");
		observe();
		own(0, SHARDS, "p2", ShardState.HELD, "for balance");
		observeAfter(100);
		assertThat(settled()).extracting(TimelineEntry::title).containsExactly("12 shards of s moved");
		assertThat(this.timeline.takeHandoffs().count()).isEqualTo(18);
	}

	@Test
	void reasonMayArriveAfterTheMove() {
		own(0, 1, "p1", ShardState.HELD, "");
		observe();
		own(0, 1, "p1", ShardState.HELD, "pinned to 'p1'");
		observeAfter(100);
		assertThat(settled()).extracting(TimelineEntry::text)
			.containsExactly("The move to p1 took 0.1 s (pinned to 'p1')");
	}

	@Test
	void gapOfALostParticipantCountsFromItsLastRenewal() {
		this.states.remove("p2");
		own(0, SHARDS / 2, "p1", ShardState.HELD, "participant 'p2' is gone");
		observe();
		assertThat(this.timeline.takeHandoffs().longestGapMillis()).isEqualTo(10_000);
		assertThat(settled()).filteredOn(TimelineEntry::kind, TimelineEntry.Kind.LOSS)
			.extracting(TimelineEntry::total, TimelineEntry::gap)
			.containsExactly(tuple(6, 10_000L));
	}

	@Test
	void outageOfTheStoreCountsAsAGap() {
		this.states.put("p3", ParticipantState.ACTIVE);
		observe();
		this.timeline.recordSessionState(false, "away");
		this.now += 30_000;
		assertThat(this.timeline.takeHandoffs().longestGapMillis()).isEqualTo(30_000);
	}

	@Test
	void crashedParticipantIsReportedWithTheTimeSinceItsProcessEnded() {
		this.timeline.crashed(Map.of("session", "p2"), Duration.ofMillis(300));
		this.states.remove("p2");
		own(0, SHARDS / 2, null, ShardState.UNPLACED, "");
		observe();
		own(0, SHARDS / 2, "p1", ShardState.HELD, "participant 'p2' is gone");
		observeAfter(900);
		assertThat(settled()).extracting(TimelineEntry::title, TimelineEntry::text, TimelineEntry::level)
			.containsExactly(
					tuple("6 shards of s moved", "The move to p1 took 1.2 s (participant 'p2' is gone)", Level.INFO),
					tuple("p2 was lost", "It owned 6 shards of s, and was last seen 0.3 s earlier", Level.WARN));
		assertThat(this.timeline.takeHandoffs().longestGapMillis()).isEqualTo(1200);
	}

	@Test
	void lossOfTheControllerIsLoggedWhenThereIsANewOne() {
		this.states.remove("p1");
		own(SHARDS / 2, SHARDS, null, ShardState.UNPLACED, "");
		observe();
		assertThat(this.timeline.settle()).isEmpty();
		this.controller = "p2";
		observe();
		assertThat(this.timeline.settle()).extracting(TimelineEntry::title)
			.containsExactly("p1 was lost", "p2 is the controller");
	}

	@Test
	void drainShowsItsProgress() {
		this.states.put("p2", ParticipantState.DRAINING);
		observe();
		own(0, 4, "p1", ShardState.HELD, "'p2' is draining");
		observeAfter(1000);
		TimelineEntry entry = settled().get(1);
		assertThat(entry.title()).isEqualTo("Draining p2");
		assertThat(entry.done()).isEqualTo(4);
		assertThat(entry.total()).isEqualTo(6);
		assertThat(entry.until()).as("it goes on").isZero();
		own(4, 6, "p1", ShardState.HELD, "'p2' is draining");
		observe();
		assertThat(settled()).last().satisfies((drained) -> {
			assertThat(drained.text()).isEqualTo("Handed over its 6 shards of s. It can be stopped now");
			assertThat(drained.until()).isPositive();
		});
	}

	@Test
	void gracefulShutdownIsNoLoss() {
		this.states.put("p2", ParticipantState.DRAINING);
		observe();
		own(0, 6, "p1", ShardState.HELD, "'p2' is draining");
		this.states.remove("p2");
		observeAfter(100);
		assertThat(settled()).extracting(TimelineEntry::title, TimelineEntry::text)
			.containsExactly(tuple("6 shards of s moved", "The move to p1 took 0.1 s ('p2' is draining)"),
					tuple("p2 stopped", "Handed over its 6 shards of s"));
	}

	@Test
	void requestOfAnOperatorIsAnEntryIfItWasDone() {
		for (Outcome outcome : Outcome.values()) {
			this.timeline.recordOperatorAction(new OperatorAction("anna", OperatorAction.Source.CONSOLE, "drain",
					Map.of("participant", "p2"), outcome, ""));
		}
		assertThat(settled()).extracting(TimelineEntry::title, TimelineEntry::who)
			.containsExactly(tuple("Drain p2", "anna"));
	}

	@Test
	void shardsThatAreNotServedAreTakenTogetherByReason() {
		own(3, 4, null, ShardState.UNPLACED, "disk quota exceeded");
		own(7, 8, null, ShardState.UNPLACED, "disk quota exceeded");
		observe();
		assertThat(this.timeline.settle()).as("a handoff may take a moment").isEmpty();
		assertThat(settled()).singleElement().satisfies((entry) -> {
			assertThat(entry.title()).isEqualTo("s 3 and 7 not served");
			assertThat(entry.text()).isEqualTo("disk quota exceeded");
			assertThat(entry.until()).isZero();
		});
		own(3, 4, "p2", ShardState.HELD, "");
		own(7, 8, "p1", ShardState.HELD, "");
		observe();
		assertThat(settled().get(0).text()).startsWith("Served again after");
	}

	@Test
	void everyNotServedEntryEndsWhenShardsLoseTheirOwnerTwiceForOneReason() {
		own(3, 4, null, ShardState.UNPLACED, "disk quota exceeded");
		observe();
		settled();
		own(7, 8, null, ShardState.UNPLACED, "disk quota exceeded");
		observe();
		assertThat(settled()).hasSize(2).allMatch((entry) -> entry.until() == 0);
		own(3, 4, "p2", ShardState.HELD, "");
		own(7, 8, "p1", ShardState.HELD, "");
		observe();
		assertThat(settled()).filteredOn((entry) -> entry.level() == Level.WARN)
			.hasSize(2)
			.allMatch((entry) -> entry.until() > 0);
	}

	@Test
	void shardsThatBeginToFailOneByOneAreReportedOnceAMinute() {
		for (int shard = 3; shard < 6; shard++) {
			own(shard, shard + 1, "p1", ShardState.FAILING, "offline");
			observe();
			assertThat(settled()).hasSize(1);
		}
		this.now += 60_000;
		assertThat(settled()).extracting(TimelineEntry::title)
			.containsExactly("s 4 and 5 not served", "s 3 not served");
	}

	@Test
	void notServedEntryEndsWhenItsShardIsRemoved() {
		own(3, 4, null, ShardState.UNPLACED, "disk quota exceeded");
		observe();
		settled();
		this.shards.remove(3);
		observe();
		assertThat(settled()).singleElement().matches((entry) -> entry.until() > 0);
	}

	@Test
	void shardThatIsDroppedWithoutHavingBeenAddedHasNotMoved() {
		own(3, 4, "p1", ShardState.ADDING, "for balance");
		observe();
		own(3, 4, "p1", ShardState.DROPPING, "'p1' cannot run it");
		observe();
		assertThat(settled()).isEmpty();
		assertThat(this.timeline.takeHandoffs().count()).isZero();
	}

	@Test
	void shardsOfAServiceThatNobodyUsesAreNotMissed() {
		ServiceDescription unused = new ServiceDescription("unused", 0, null, List.of(),
				List.of(new ShardInfo("0", null, 0, ShardState.UNPLACED, 0, "no participant")));
		ServiceChanges changes = new ServiceChanges("p1");
		this.timeline.observe(changes.advanceTo(unused), changes, unused);
		assertThat(settled()).isEmpty();
		assertThat(this.timeline.takeHandoffs().longestGapMillis()).isZero();
	}

	@Test
	void removedShardIsForgotten() {
		own(3, 4, "p1", ShardState.HELD, "for balance");
		observe();
		assertThat(this.timeline.ownedSinceEpochMillis("s", "3")).isNotNull();
		this.shards.remove(3);
		observe();
		assertThat(this.timeline.ownedSinceEpochMillis("s", "3")).isNull();
	}

	@Test
	void aHandlerMayTakeItsTimeToAddAShard() {
		own(3, 4, "p2", ShardState.ADDING, "for balance");
		observe();
		assertThat(settled()).isEmpty();
		this.now += 30_000;
		assertThat(settled()).singleElement()
			.satisfies((entry) -> assertThat(entry.text()).isEqualTo("Its handler has not finished adding it"));
	}

	@Test
	void theLatestAreKept() {
		for (int i = 0; i < Timeline.MAX_ENTRIES + 5; i++) {
			this.timeline.recordNodeEvent(new NodeEvent("pool", "n" + i, NodeEvent.Kind.OPENED));
		}
		assertThat(this.timeline.entries()).hasSize(Timeline.MAX_ENTRIES).last().matches((entry) -> entry.until() == 0);
		this.timeline.recordNodeEvent(new NodeEvent("pool", "n" + (Timeline.MAX_ENTRIES + 4), NodeEvent.Kind.CLOSED));
		assertThat(this.timeline.entries()).last().matches((entry) -> entry.until() > 0);
	}

	private void own(int from, int to, String owner, ShardState state, String reason) {
		IntStream.range(from, to)
			.forEach((id) -> this.shards.put(id, new ShardInfo(Integer.toString(id), owner, 1, state, 0, reason)));
	}

	private void observeAfter(long later) {
		this.now += later;
		observe();
	}

	private void observe() {
		List<ParticipantInfo> participants = new ArrayList<>();
		this.states.forEach((id, state) -> participants.add(new ParticipantInfo(id, null, "", 1, state, 0,
				(int) this.shards.values().stream().filter((shard) -> id.equals(shard.owner())).count(), "1.0.0", 1)));
		ServiceDescription now = new ServiceDescription("s", 1, this.controller, participants,
				List.copyOf(this.shards.values()));
		ServiceChanges changes = this.changes.computeIfAbsent("s", (service) -> new ServiceChanges("p1"));
		this.timeline.observe(changes.advanceTo(now), changes, now);
	}

	/** All entries, the latest first, once what is over by time alone is over. */
	private List<TimelineEntry> settled() {
		this.now += 5000;
		this.timeline.settle();
		List<TimelineEntry> entries = new ArrayList<>(this.timeline.entries());
		Collections.reverse(entries);
		return entries;
	}

}
