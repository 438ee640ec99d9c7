package dev.sm.internal.message;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.internal.message.KeyTaskQueue.KeyTask;
import dev.sm.internal.message.table.InboxWorkers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

class KeyTaskQueueTests {

	private static final long SECOND = Duration.ofSeconds(1).toNanos();

	private final KeyTaskQueue queue = new KeyTaskQueue(1, Duration.ofSeconds(1), 0);

	@Test
	void taskOfferedForARunningKeyStartsOnlyAfterTheRunningTaskEnds() {
		this.queue.addInbox("mail", 2, 1);
		this.queue.offer(KeyTask.of("mail", "a", 0));
		List<KeyTask> tasks = this.queue.begin();
		this.queue.offer(KeyTask.of("mail", "a", 0));
		assertThat(this.queue.begin()).isEmpty();
		this.queue.end(tasks, List.of());
		assertThat(this.queue.begin()).isEqualTo(tasks);
	}

	@Test
	void keysAndInboxesAreServedRoundRobin() {
		List.of("x", "y").forEach((inbox) -> this.queue.addInbox(inbox, null, 1));
		List.of(KeyTask.of("x", "a", 0), KeyTask.of("x", "b", 0), KeyTask.of("y", "c", 0)).forEach(this.queue::offer);
		StringBuilder order = new StringBuilder();
		for (int i = 0; i < 6; i++) {
			List<KeyTask> tasks = this.queue.begin();
			assertThat(this.queue.begin()).isEmpty();
			order.append(tasks.get(0).hash());
			this.queue.end(tasks, tasks);
		}
		assertThat(order).hasToString("acbcac");
	}

	@Test
	void fullQueueDropsKeysAndRequestsAnEarlyPollWhenItRunsLow() {
		this.queue.addInbox("mail", 2, 1);
		this.queue.beginPoll(0);
		assertThat(this.queue.nextPollAtNanos()).isEqualTo(KeyTaskQueue.NEVER_NANOS);
		IntStream.range(0, 100_000).forEach((key) -> this.queue.offer(KeyTask.of("mail", "key" + key, 0)));
		this.queue.endPoll(List.of(new KeyTask("mail", "timer", 0, true, KeyTaskQueue.NO_SEQ)), Set.of(), 0);
		assertThat(this.queue.nextPollAtNanos()).isEqualTo(SECOND);
		List<String> keys = new ArrayList<>();
		for (List<KeyTask> tasks = this.queue.begin(); !tasks.isEmpty(); tasks = this.queue.begin()) {
			keys.add(tasks.get(0).hash());
			this.queue.end(tasks, List.of());
		}
		assertThat(keys).hasSize(501).endsWith("timer");
		assertThat(this.queue.nextPollAtNanos()).isLessThan(SECOND / 10);
	}

	@Test
	void pollSearchesOnlyTheInboxesThatNeedItAndHaveRoom() {
		List.of("idle", "timers", "full").forEach((inbox) -> this.queue.addInbox(inbox, 2, 1));
		assertThat(this.queue.beginPoll(0)).hasSize(3);
		this.queue.endPoll(
				IntStream.range(0, 1000).mapToObj((key) -> new KeyTask("full", "key" + key, 0, true, 1)).toList(),
				Set.of("full"), 0);
		this.queue.pollNoLaterThan("timers", SECOND / 2);
		assertThat(this.queue.beginPoll(this.queue.nextPollAtNanos())).containsExactly("timers");
		this.queue.endPoll(List.of(), Set.of(), SECOND / 2);
		assertThat(this.queue.nextPollAtNanos()).isEqualTo(SECOND);
		assertThat(this.queue.beginPoll(SECOND)).containsExactly("idle", "timers");
	}

	@Test
	void releasedWorkerSlotsLetALimitedNumberOfOtherKeysStart() {
		this.queue.addInbox("mail", 2, 1);
		IntStream.range(0, 20).forEach((key) -> this.queue.offer(KeyTask.of("mail", "key" + key, 0)));
		List<KeyTask> begun = new ArrayList<>();
		for (List<KeyTask> tasks = this.queue.begin(); !tasks.isEmpty(); tasks = this.queue.begin()) {
			begun.addAll(tasks);
			this.queue.releaseWorkerSlot(tasks.get(0));
		}
		assertThat(begun).hasSize(8);
		begun.forEach((task) -> this.queue.end(List.of(task), List.of()));
		assertThat(Stream.generate(this.queue::begin).takeWhile((tasks) -> !tasks.isEmpty())).hasSize(2);
	}

	@Test
	void batchContainsOnlyKeysOfOneShardThatAreNotRunning() {
		KeyTaskQueue queue = new KeyTaskQueue(8, Duration.ofSeconds(1), 0);
		queue.addInbox("x", null, 3);
		queue.offer(KeyTask.of("x", "key0", 0));
		assertThat(queue.begin()).hasSize(1);
		IntStream.range(0, 10).forEach((key) -> queue.offer(KeyTask.of("x", "key" + key, key % 2)));
		assertThat(queue.begin()).extracting(KeyTask::hash).containsExactly("key1", "key3", "key5");
		assertThat(queue.begin()).extracting(KeyTask::hash).containsExactly("key2", "key4", "key6");
	}

	@ParameterizedTest
	@CsvSource({ "0, 8", "1, 7", "2, 6", "9, 6" })
	void busyInboxLeavesOneSharedWorkerPerIdleInboxUpToAQuarter(int others, int expected) {
		KeyTaskQueue queue = new KeyTaskQueue(8, Duration.ofSeconds(1), 0);
		queue.addInbox("busy", null, 1);
		queue.addInbox("mail", 2, 1);
		IntStream.range(0, others).forEach((other) -> queue.addInbox("other" + other, null, 1));
		IntStream.range(0, 20).forEach((key) -> queue.offer(KeyTask.of("busy", "key" + key, 0)));
		assertThat(Stream.generate(queue::begin).takeWhile((tasks) -> !tasks.isEmpty())).hasSize(expected);
	}

	@Test
	void inboxesTogetherDoNotExceedTheSharedWorkerLimit() {
		KeyTaskQueue queue = sharedBy("a", "b", "c", "d");
		assertThat(Stream.of("a", "b", "c", "d").map((inbox) -> flood(queue, inbox).size())).containsExactly(6, 1, 1,
				0);
	}

	@Test
	void dedicatedWorkersAreIndependentOfTheSharedWorkers() {
		KeyTaskQueue queue = sharedBy("mails");
		queue.addInbox("hooks", 64, 1);
		queue.addInbox("exports", 2, 1);
		assertThat(Stream.of("hooks", "mails", "exports").map((inbox) -> flood(queue, inbox).size()))
			.containsExactly(64, 8, 2);
		assertThat(queue.workers("exports")).isEqualTo(new InboxWorkers(2, 2, false));
	}

	@Test
	void freeWorkerGoesToTheInboxWithTheFewestWorkers() {
		KeyTaskQueue queue = sharedBy("slow", "quick");
		List<List<KeyTask>> slow = flood(queue, "slow");
		flood(queue, "quick");
		queue.end(slow.get(0), List.of());
		assertThat(queue.begin()).extracting(KeyTask::inbox).containsExactly("quick");
	}

	@Test
	void saturationIsReportedAfterAllSharedWorkersWereBusyForAFullMinute() {
		KeyTaskQueue queue = sharedBy("a", "b");
		flood(queue, "a");
		List<KeyTask> last = flood(queue, "b").get(0);
		assertThat(queue.trackSaturation(0)).isEmpty();
		queue.end(last, List.of());
		assertThat(queue.trackSaturation(30 * SECOND)).isEmpty();
		queue.begin();
		assertThat(queue.trackSaturation(40 * SECOND)).isEmpty();
		assertThat(queue.trackSaturation(99 * SECOND)).isEmpty();
		assertThat(queue.trackSaturation(100 * SECOND)).isEqualTo(Map.of("a", 7, "b", 1));
		assertThat(queue.trackSaturation(101 * SECOND)).isEmpty();
	}

	private static KeyTaskQueue sharedBy(String... inboxes) {
		KeyTaskQueue queue = new KeyTaskQueue(8, Duration.ofSeconds(1), 0);
		Stream.of(inboxes).forEach((inbox) -> queue.addInbox(inbox, null, 1));
		return queue;
	}

	/** Queues 100 keys, and returns the tasks of the workers that begin. */
	private static List<List<KeyTask>> flood(KeyTaskQueue queue, String inbox) {
		IntStream.range(0, 100).forEach((key) -> queue.offer(KeyTask.of(inbox, "key" + key, 0)));
		return Stream.generate(queue::begin).takeWhile((tasks) -> !tasks.isEmpty()).toList();
	}

}
