package dev.sm.internal.message;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.internal.message.KeyTaskQueue.KeyTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

class KeyTaskQueueTests {

	private static final long SECOND = Duration.ofSeconds(1).toNanos();

	private final KeyTaskQueue queue = new KeyTaskQueue(2, 2, 1, Duration.ofSeconds(1), 0);

	@Test
	void keyHasOneTaskAtATimeAndIsReadAgainIfItWasNoticedMeanwhile() {
		this.queue.addInbox("mail", false, 1);
		this.queue.offer(KeyTask.of("mail", "a", 0));
		List<KeyTask> tasks = this.queue.begin();
		this.queue.offer(KeyTask.of("mail", "a", 0));
		assertThat(this.queue.begin()).isEmpty();
		this.queue.end(tasks, List.of());
		assertThat(this.queue.begin()).isEqualTo(tasks);
	}

	@Test
	void keysAndInboxesAreServedRoundRobin() {
		List.of("x", "y").forEach((inbox) -> this.queue.addInbox(inbox, true, 1));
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
	void keysThatDoNotFitAreLeftToAPollThatComesWhenTheQueueRunsLow() {
		this.queue.addInbox("mail", false, 1);
		this.queue.beginPoll(0);
		assertThat(this.queue.nextPoll()).isEqualTo(KeyTaskQueue.NEVER);
		IntStream.range(0, 100_000).forEach((key) -> this.queue.offer(KeyTask.of("mail", "key" + key, 0)));
		this.queue.endPoll(List.of(new KeyTask("mail", "timer", 0, true, KeyTaskQueue.NEVER)), Set.of(), 0);
		assertThat(this.queue.nextPoll()).isEqualTo(SECOND);
		List<String> keys = new ArrayList<>();
		for (List<KeyTask> tasks = this.queue.begin(); !tasks.isEmpty(); tasks = this.queue.begin()) {
			keys.add(tasks.get(0).hash());
			this.queue.end(tasks, List.of());
		}
		assertThat(keys).hasSize(501).endsWith("timer");
		assertThat(this.queue.nextPoll()).isLessThan(SECOND / 10);
	}

	@Test
	void pollSearchesOnlyTheInboxesThatNeedItAndHaveRoom() {
		List.of("idle", "timers", "full").forEach((inbox) -> this.queue.addInbox(inbox, false, 1));
		assertThat(this.queue.beginPoll(0)).hasSize(3);
		this.queue.endPoll(
				IntStream.range(0, 1000).mapToObj((key) -> new KeyTask("full", "key" + key, 0, true, 1)).toList(),
				Set.of("full"), 0);
		this.queue.pollNoLaterThan("timers", SECOND / 2);
		assertThat(this.queue.beginPoll(this.queue.nextPoll())).containsExactly("timers");
		this.queue.endPoll(List.of(), Set.of(), SECOND / 2);
		assertThat(this.queue.nextPoll()).isEqualTo(SECOND);
		assertThat(this.queue.beginPoll(SECOND)).containsExactly("idle", "timers");
	}

	@Test
	void workersThatOnlyDeleteMakeRoomForALimitedNumberOfOtherKeys() {
		this.queue.addInbox("mail", false, 1);
		IntStream.range(0, 20).forEach((key) -> this.queue.offer(KeyTask.of("mail", "key" + key, 0)));
		List<KeyTask> begun = new ArrayList<>();
		for (List<KeyTask> tasks = this.queue.begin(); !tasks.isEmpty(); tasks = this.queue.begin()) {
			begun.addAll(tasks);
			this.queue.onlyDeleteLeft(tasks.get(0));
		}
		assertThat(begun).hasSize(8);
		begun.forEach((task) -> this.queue.end(List.of(task), List.of()));
		assertThat(Stream.generate(this.queue::begin).takeWhile((tasks) -> !tasks.isEmpty())).hasSize(2);
	}

	@Test
	void batchHasWaitingKeysOfOneShardThatAreNotRunning() {
		KeyTaskQueue queue = new KeyTaskQueue(16, 16, 7, Duration.ofSeconds(1), 0);
		queue.addInbox("x", true, 3);
		queue.offer(KeyTask.of("x", "key0", 0));
		assertThat(queue.begin()).hasSize(1);
		IntStream.range(0, 10).forEach((key) -> queue.offer(KeyTask.of("x", "key" + key, key % 2)));
		assertThat(queue.begin()).extracting(KeyTask::hash).containsExactly("key1", "key3", "key5");
		assertThat(queue.begin()).extracting(KeyTask::hash).containsExactly("key2", "key4", "key6");
	}

	@ParameterizedTest
	@CsvSource({ "0, 7", "1, 6", "2, 5", "9, 5" })
	void busyInboxLeavesTransactionsOnlyToOthersThatAreDeclared(int others, int expected) {
		KeyTaskQueue queue = new KeyTaskQueue(16, 16, 7, Duration.ofSeconds(1), 0);
		queue.addInbox("busy", true, 1);
		queue.addInbox("mail", false, 1);
		IntStream.range(0, others).forEach((other) -> queue.addInbox("other" + other, true, 1));
		IntStream.range(0, 20).forEach((key) -> queue.offer(KeyTask.of("busy", "key" + key, 0)));
		assertThat(Stream.generate(queue::begin).takeWhile((tasks) -> !tasks.isEmpty())).hasSize(expected);
	}

}
