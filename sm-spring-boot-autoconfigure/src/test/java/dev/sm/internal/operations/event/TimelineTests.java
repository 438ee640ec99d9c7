package dev.sm.internal.operations.event;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

import dev.sm.event.NodeEvent;
import dev.sm.event.OperatorAction;
import dev.sm.internal.operations.event.TimelineEntry.Level;
import dev.sm.manager.ParticipantState;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardState;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class TimelineTests {

	private static final int SHARDS = 12;

	private long now = 1_000_000;

	private final Timeline timeline = new Timeline(() -> this.now);

	private final Map<String, ServiceChanges> changes = new TreeMap<>();

	private final Map<String, ParticipantState> states = new TreeMap<>(
			Map.of("p1", ParticipantState.ACTIVE, "p2", ParticipantState.ACTIVE));

	private final Map<Integer, ShardInfo> shards = new TreeMap<>();

	TimelineTests() {
		own(0, SHARDS, "p1", ShardState.HELD, "");
		own(0, SHARDS / 2, "p2", ShardState.HELD, "");
		look();
	}

	@Test
	void whatWasThereIsNoNews() {
		assertThat(settled()).isEmpty();
		assertThat(this.timeline.since("s", "1")).isNull();
	}

	@Test
	void oneThatJoinsIsOneEntryHoweverManyShardsItTakes() {
		this.states.put("p3", ParticipantState.ACTIVE);
		look();
		own(0, 2, "p3", ShardState.ADDING, "for balance");
		look(100);
		own(0, 2, "p3", ShardState.HELD, "for balance");
		own(6, 8, "p3", ShardState.HELD, "for balance");
		look(400);
		assertThat(this.timeline.since("s", "7")).isEqualTo(this.now);
		TimelineEntry entry = settled().get(0);
		assertThat(entry.title()).isEqualTo("p3 joined");
		assertThat(entry.text()).isEqualTo("Took 4 shards in 0.5 s");
		assertThat(entry.until()).isPositive();
		assertThat(this.timeline.details(entry.number()).moves()).hasSize(4)
			.allMatch((move) -> move.to().equals("p3") && move.reason().equals("for balance"));
		assertThat(this.timeline.handoffs().count()).isEqualTo(4);
	}

	@Test
	void oneThatJoinsIsOneEntryHoweverLongItsShardsTake() {
		this.states.put("p3", ParticipantState.ACTIVE);
		look();
		assertThat(settled()).singleElement().matches((entry) -> entry.until() == 0);
		own(0, 2, "p3", ShardState.HELD, "for balance");
		own(6, 8, "p1", ShardState.DROPPING, "for balance");
		look();
		assertThat(settled()).singleElement().matches((entry) -> entry.until() == 0);
		own(6, 8, "p3", ShardState.HELD, "for balance");
		look();
		assertThat(settled()).singleElement()
			.satisfies((entry) -> assertThat(entry.text()).isEqualTo("Took 4 shards in 10 s"));
	}

	@Test
	void oneThatGetsNoShardsSaysSoInTheEnd() {
		this.states.put("p3", ParticipantState.ACTIVE);
		look(30_000);
		this.now += 30_000;
		assertThat(settled()).singleElement()
			.satisfies((entry) -> assertThat(entry.text()).isEqualTo("Took no shards"));
	}

	@Test
	void oneThatIsLostIsNamedAsTheCauseWithTheTimeWithoutOwner() {
		this.states.remove("p2");
		own(0, SHARDS / 2, null, ShardState.UNPLACED, "");
		look();
		own(0, SHARDS / 2, "p1", ShardState.HELD, "participant 'p2' is gone");
		look(900);
		TimelineEntry entry = settled().get(0);
		assertThat(entry.title()).isEqualTo("p2 was lost");
		assertThat(entry.text()).isEqualTo("Its session ended. 6 shards went to p1 and had no owner for 0.9 s");
		assertThat(entry.level()).isEqualTo(Level.WARN);
		assertThat(this.timeline.handoffs().longestGap()).isEqualTo(900);
	}

	@Test
	void aDrainTellsHowFarItIsAndWhoAskedForIt() {
		this.states.put("p2", ParticipantState.DRAINING);
		look();
		this.timeline.asked(new OperatorAction("anna", "console", "drain", Map.of("participant", "p2"),
				OperatorAction.Outcome.DONE, ""));
		own(0, 4, "p1", ShardState.HELD, "'p2' is draining");
		look(1000);
		TimelineEntry entry = settled().get(0);
		assertThat(entry.title()).isEqualTo("Draining p2");
		assertThat(entry.who()).isEqualTo("anna");
		assertThat(entry.done()).isEqualTo(4);
		assertThat(entry.total()).isEqualTo(6);
		assertThat(entry.until()).as("it goes on").isZero();
		own(4, 6, "p1", ShardState.HELD, "'p2' is draining");
		look();
		assertThat(settled().get(0).text()).endsWith("It can be stopped now");
	}

	@Test
	void shardsThatAreNotServedAreTakenTogetherByReason() {
		own(3, 4, null, ShardState.QUARANTINED, "disk quota exceeded");
		own(7, 8, null, ShardState.QUARANTINED, "disk quota exceeded");
		look();
		assertThat(this.timeline.settle()).as("a handoff may take a moment").isEmpty();
		assertThat(settled()).singleElement().satisfies((entry) -> {
			assertThat(entry.title()).isEqualTo("s 3 and 7 not served");
			assertThat(entry.text()).isEqualTo("disk quota exceeded");
			assertThat(entry.until()).isZero();
		});
		own(3, 4, "p2", ShardState.HELD, "");
		own(7, 8, "p1", ShardState.HELD, "");
		look();
		assertThat(settled().get(0).text()).startsWith("Served again after");
	}

	@Test
	void aHandlerMayTakeItsTimeToAddAShard() {
		own(3, 4, "p2", ShardState.ADDING, "for balance");
		look();
		assertThat(settled()).isEmpty();
		this.now += 30_000;
		assertThat(settled()).singleElement()
			.satisfies((entry) -> assertThat(entry.text()).isEqualTo("Its handler has not finished adding it"));
	}

	@Test
	void aRollingRestartIsOneEntry() {
		for (String id : List.of("p1", "p2")) {
			String other = id.equals("p1") ? "p2" : "p1";
			this.states.put(id, ParticipantState.DRAINING);
			look(1000);
			own(0, SHARDS, other, ShardState.HELD, "'" + id + "' is draining");
			look(1000);
			this.states.remove(id);
			look(1000);
			settled();
			this.states.put(id, ParticipantState.ACTIVE);
			look(1000);
			own(0, SHARDS / 2, id, ShardState.HELD, "for balance");
			look(1000);
			settled();
		}
		assertThat(settled()).singleElement().satisfies((entry) -> {
			assertThat(entry.title()).isEqualTo("Rolling restart");
			assertThat(entry.text()).startsWith("2 instances, 24 shards handed over");
		});
	}

	@Test
	void theLatestAreKept() {
		for (int i = 0; i < Timeline.MAX + 5; i++) {
			this.timeline.node(new NodeEvent("pool", "n" + i, NodeEvent.Kind.OPENED));
		}
		assertThat(this.timeline.entries()).hasSize(Timeline.MAX).last().matches((entry) -> entry.until() == 0);
		this.timeline.node(new NodeEvent("pool", "n" + (Timeline.MAX + 4), NodeEvent.Kind.CLOSED));
		assertThat(this.timeline.entries()).last().matches((entry) -> entry.until() > 0);
	}

	private void own(int from, int to, String owner, ShardState state, String reason) {
		IntStream.range(from, to)
			.forEach((id) -> this.shards.put(id,
					new ShardInfo(Integer.toString(id), owner, 1, state, 0, List.of(), reason)));
	}

	private void look(long later) {
		this.now += later;
		look();
	}

	private void look() {
		List<ParticipantInfo> participants = new ArrayList<>();
		this.states.forEach((id, state) -> participants.add(new ParticipantInfo(id, null, "", 1, state, 0,
				(int) this.shards.values().stream().filter((shard) -> id.equals(shard.owner())).count())));
		ServiceDescription now = new ServiceDescription("s", 1, "p1", participants, List.copyOf(this.shards.values()));
		ServiceChanges changes = this.changes.computeIfAbsent("s", (service) -> new ServiceChanges("p1"));
		this.timeline.observe(changes.next(now), changes, now);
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
