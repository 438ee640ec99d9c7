package dev.sm.internal.message;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.table.StoredMessage;
import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.message.Inbox;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;

/** Deliveries while a shard arrives, moves, or is taken over from a crashed owner. */
class InboxOwnershipTests extends InboxTestSupport {

	/** For so long after a takeover, the messages from before it share no batch. */
	private static final Duration ISOLATION = Duration.ofSeconds(10);

	@Test
	void nothingIsDeliveredUntilTheApplicationHasStarted() {
		this.instance.runtime.setStarting(true);
		declare(Kind.AT_LEAST_ONCE);
		send("a");
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).isEmpty();
		this.instance.runtime.setStarting(false);
		this.instance.runFor(A_MOMENT);
		assertThat(delivered()).containsExactly("a");
	}

	@Test
	void nothingIsDeliveredForALostShard() {
		declare(Kind.AT_LEAST_ONCE);
		send("a");
		this.instance.shard.lose();
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).isEmpty();
	}

	@Test
	void nothingIsDeliveredWhileTheHandlerDropsTheShard() throws Exception {
		declare(Kind.AT_LEAST_ONCE);
		send("a");
		this.instance.runtime.intercept(Event.DROP, this.instance.shard, this.instance::runDueTasks);
		assertThat(delivered()).isEmpty();
	}

	@Test
	void runningTaskStopsDeliveringOnceItsShardIsBeingDropped() {
		declare(Kind.AT_LEAST_ONCE);
		duringFirstDeliveryOf("a", this.instance::beginDrop);
		send("a", "b");
		this.instance.runDueTasks();
		assertThat(delivered()).containsExactly("a");
	}

	@Test
	void nothingIsDeliveredUntilTheShardIsAdded() {
		declare(Kind.TRANSACTIONAL);
		this.instance.dropShard();
		this.instance.added = new CompletableFuture<>();
		this.instance.addShard();
		send("a");
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).isEmpty();
		this.instance.added.complete(true);
		this.instance.runFor(A_MOMENT);
		assertThat(committed()).containsExactly("a");
	}

	@Test
	void instanceWithoutShardsDoesNotQueryTheDatabase() {
		declare(Kind.AT_LEAST_ONCE);
		send("a");
		this.instance.dropShard();
		List<String> statements = this.database.recordStatements();
		this.instance.runFor(A_WHILE);
		assertThat(statements).isEmpty();
	}

	/** Another owner may have handled them in between. */
	@Test
	void rowsReadBeforeTheShardWasReacquiredAreNotDelivered() {
		declare(Kind.AT_LEAST_ONCE);
		duringFirstDeliveryOf("0", () -> {
			this.instance.dropShard();
			this.database.admin.update("delete from sm_message");
			this.instance.addShard();
		});
		this.instance.runFor(A_MOMENT);
		// so many keys that the first worker reads ahead for the others
		Stream.of(numbers(60)).forEach((key) -> this.inbox.send(key, key));
		this.instance.runDueTasks();
		assertThat(delivered()).containsExactly("0");
	}

	@ParameterizedTest
	@EnumSource(names = { "AT_LEAST_ONCE", "BATCHED" })
	void keyOfAnotherShardIsNotDeliveredEvenIfItsNoticeNamesAnOwnedShard(Kind kind) {
		this.instance.dropShard();
		this.instance.addShard(0, 2);
		declare(kind);
		this.instance.losesNotices = true;
		String own = keyOfShard(0, 2);
		String foreign = keyOfShard(1, 2);
		this.inbox.send(own, "own");
		this.inbox.send(foreign, "foreign");
		// These notices occupy all workers, so that the next two wait, and form a batch.
		Stream.of(numbers(8)).forEach((idle) -> noticeForShardZero("idle" + idle));
		noticeForShardZero(own);
		noticeForShardZero(foreign);
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).containsExactly("own");
	}

	@Test
	void moveWaitsForAListenerAndLeavesTheKeysNextMessageToTheNextOwner() {
		declare(Kind.AT_LEAST_ONCE);
		AtomicBoolean waited = new AtomicBoolean();
		duringFirstDeliveryOf("a", () -> waited.set(!beginMove().isDone()));
		send("a", "b");
		this.instance.runFor(A_WHILE);
		assertThat(waited).isTrue();
		assertThat(beginMove()).isDone();
		assertThat(stored()).containsExactly("b");
	}

	@Test
	void shardKeepsServingOtherInboxesWhileItsMoveWaitsForAListener() {
		declare(Kind.AT_LEAST_ONCE);
		Inbox<String> pings = this.instance.inboxes.transactional("pings", String.class, this::handle);
		duringFirstDeliveryOf("slow", () -> {
			beginMove();
			this.inbox.send(OTHER_KEY, "as slow");
			pings.send(KEY, "ping");
			pings.schedule(KEY, "timer", this.instance.now().plusSeconds(3));
			this.instance.runFor(A_WHILE);
		});
		send("slow");
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("slow", "ping", "timer");
		assertThat(beginMove()).isDone();
	}

	@Test
	void messageGetsNoCrashMarkerAfterAPlannedMove() {
		declare(Kind.TRANSACTIONAL);
		List<String> suspects = recordSuspects();
		send("a");
		this.instance.dropShard();
		this.instance.addShard();
		this.instance.runFor(A_MOMENT);
		assertThat(committed()).containsExactly("a");
		assertThat(suspects).isEmpty();
	}

	@Test
	void onlyRowsThatACrashedOwnerMayHaveBeenDeliveringGetACrashMarker() {
		declare(Kind.TRANSACTIONAL);
		List<String> suspects = recordSuspects();
		this.instance.runFor(A_MOMENT);
		send("first", "second");
		scheduleOverdue("timer");
		takeOverAfterCrash();
		send("new");
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("timer", "first", "second", "new");
		assertThat(suspects).containsExactly("timer", "first");
	}

	@Test
	void keyIsReadAgainIfAnotherOwnerHasHandledItsSuspectMessage() {
		declare(Kind.AT_LEAST_ONCE);
		send("a", "b", "c");
		this.database.beforeNext("set attempts", (sql) -> Stream.of("a", "b").forEach(this::deleteRowOf));
		takeOverAfterCrash();
		assertThat(delivered()).containsExactly("c");
	}

	@Test
	void interruptedWorkerLeavesASuspectMessageAndLaterMessagesToTheNextWorker() {
		declare(Kind.AT_LEAST_ONCE);
		this.instance.losesNotices = true;
		send("a", "b");
		AtomicBoolean keptInterrupt = new AtomicBoolean();
		this.database.beforeNext("payload", (firstRead) -> {
			Thread.currentThread().interrupt();
			this.database.beforeNext("payload", (secondRead) -> keptInterrupt.set(Thread.interrupted()));
		});
		onAnotherThread(this::takeOverAfterCrash);
		assertThat(keptInterrupt).isTrue();
		assertThat(delivered()).containsExactly("a", "b");
	}

	@Test
	void failingSuspectMessageIsNotOvertaken() {
		declare(Kind.AT_LEAST_ONCE);
		failAlways("poison");
		send("poison", "b");
		takeOverAfterCrash();
		assertThat(delivered()).containsExactly("poison");
	}

	@Test
	void messageThatCrashesItsOwnersWaitsLongerAfterEachCrash() {
		declare(Kind.TRANSACTIONAL);
		duringEachDelivery((delivery) -> this.instance.shard.lose());
		send("fatal");
		for (int minutes : List.of(1, 2, 4, 8, 8)) {
			this.instance.pauseFor(Duration.ofMinutes(10));
			Instant crash = this.instance.now();
			takeOverAfterCrash();
			Duration backoff = Duration.ofMinutes(minutes);
			Duration maxJitter = backoff.dividedBy(5);
			assertThat(Duration.between(crash, this.inbox.status(KEY).nextAttempt())).isBetween(backoff,
					backoff.plus(maxJitter));
		}
	}

	@Test
	void suspectMessagesAreNotBatchedRightAfterATakeover() {
		declare(Kind.BATCHED);
		List<String> suspects = recordSuspects();
		this.instance.runFor(A_MOMENT);
		send("a", "b");
		takeOverAfterCrash();
		send("c", "d");
		this.instance.runDueTasks();
		assertThat(this.calls).containsExactly(List.of("a"), List.of("b"), List.of("c", "d"));
		assertThat(suspects).containsExactly("a", "b");
	}

	@Test
	void suspectMessagesAreMarkedAndBatchedAgainAfterTheIsolationPeriod() {
		declare(Kind.BATCHED);
		List<String> suspects = recordSuspects();
		duringFirstDeliveryOf("slow", () -> this.instance.pauseFor(ISOLATION));
		this.instance.runFor(A_MOMENT);
		send("slow", "a", "b");
		takeOverAfterCrash();
		assertThat(this.calls).containsExactly(List.of("slow"), List.of("a", "b"));
		assertThat(suspects).containsExactly("slow", "a", "b");
	}

	@Test
	void messagesWithACrashMarkerAreDeliveredOneByOne() {
		declare(Kind.BATCHED);
		send("a", "b");
		this.jdbc.update("update sm_message set error = ?", StoredMessage.CRASH_MARKER);
		this.instance.runDueTasks();
		assertThat(this.calls).containsExactly(List.of("a"), List.of("b"));
	}

	private void noticeForShardZero(String key) {
		this.instance.runtime.onNotice(INBOX + " " + RowHash.of(key) + " 0");
	}

	/** Returns a future that completes when the shard may be dropped. */
	private CompletableFuture<?> beginMove() {
		return this.instance.runtime.quiesce(this.instance.shard).toCompletableFuture();
	}

	private void takeOverAfterCrash() {
		this.instance.shard.lose();
		this.instance.dropShard();
		this.instance.addShard();
		this.instance.runFor(A_MOMENT);
	}

	/** Collects the messages whose rows have the crash marker during their delivery. */
	private List<String> recordSuspects() {
		List<String> suspects = new ArrayList<>();
		duringEachDelivery((delivery) -> {
			String error = this.database.admin.queryForObject("select error from sm_message where id = ?", String.class,
					delivery.id());
			if (StoredMessage.CRASH_MARKER.equals(error)) {
				suspects.add(delivery.message());
			}
		});
		return suspects;
	}

}
