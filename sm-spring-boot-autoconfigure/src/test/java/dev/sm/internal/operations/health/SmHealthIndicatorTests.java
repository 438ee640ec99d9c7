package dev.sm.internal.operations.health;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.StoreAccessException;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.StoreDescription;
import dev.sm.internal.coordination.session.MembershipStatus;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.ownership.RecordingShardManager;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.state.writebehind.StateLosses;
import dev.sm.manager.ShardState;
import org.junit.jupiter.api.Test;

import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * Tests for {@link SmHealthIndicator}.
 */
class SmHealthIndicatorTests {

	private static final Transaction PUT = Transaction.builder().put("/k", "v").build();

	private final RecordingShardManager orders = new RecordingShardManager("orders").shard("0", ShardState.HELD)
		.shard("1", ShardState.FAILING);

	private MembershipStatus status = new MembershipStatus(true, "1", null);

	private StoreDescription store = new StoreDescription("etcd", false);

	private final MessageRuntime messages = mock();

	private boolean readOnly;

	private long now;

	private final WriteRefusals refusals = new WriteRefusals(() -> this.now);

	@Test
	void upWithASession() {
		Health health = health();
		assertThat(health.getStatus()).isEqualTo(Status.UP);
		assertThat(health.getDetails()).containsEntry("participant", "p1")
			.containsEntry("session", "valid")
			.containsEntry("coordination", "etcd")
			.doesNotContainKeys("warning", "lastError");
	}

	@Test
	void failingShardIsShownAndHarmsItselfOnly() {
		Health health = health();
		assertThat(health.getStatus()).isEqualTo(Status.UP);
		assertThat(health.getDetails().get("services")).isEqualTo(Map.of("orders", Map.of("held", 1, "shards", 2,
				"participants", 2, "controller", "p1", "failing", List.of("1"), "unplaced", List.of())));
	}

	@Test
	void downWithoutASessionAndTellsWhy() {
		this.status = new MembershipStatus(false, null, "connection refused");
		Health health = health();
		assertThat(health.getStatus()).isEqualTo(Status.DOWN);
		assertThat(health.getDetails()).containsEntry("session", "not valid")
			.containsEntry("lastError", "connection refused");
	}

	@Test
	void localCoordinationSaysWhatItIs() {
		this.store = new StoreDescription("local", true);
		assertThat(health().getDetails()).containsEntry("coordination", "local").containsKey("warning");
	}

	@Test
	void downWhileTheDatabaseIsReadOnly() {
		this.readOnly = true;
		assertThat(health().getStatus()).isEqualTo(Status.DOWN);
		assertThat(health().getDetails().get("database")).asString().contains("read-only");
	}

	@Test
	void downWhileAnInboxCannotStoreAnOutcome() {
		given(this.messages.stalledInboxes()).willReturn(Map.of("mails", "the disk is full"));
		assertThat(health().getStatus()).isEqualTo(Status.DOWN);
		assertThat(health().getDetails()).containsEntry("stalledInboxes", Map.of("mails", "the disk is full"));
	}

	@Test
	void downWhileTheStoreRefusesWritesEvenIfItAcceptsDeletes() {
		commit(PUT, CompletableFuture.failedFuture(new StoreAccessException("it is full. Compact it", null)));
		assertThat(health().getStatus()).as("after a single refusal").isEqualTo(Status.UP);
		commit(PUT, CompletableFuture.failedFuture(new StoreAccessException("it is full. Compact it", null)));
		commit(Transaction.builder().delete("/k").build(),
				CompletableFuture.completedFuture(new CommitResult(true, 1)));
		commit(PUT, CompletableFuture.completedFuture(new CommitResult(false, 1)));
		assertThat(health().getStatus()).isEqualTo(Status.DOWN);
		assertThat(health().getDetails().get("storeRefusesWrites")).asString().contains("it is full. Compact it");
		commit(PUT, CompletableFuture.completedFuture(new CommitResult(true, 2)));
		assertThat(health().getStatus()).isEqualTo(Status.UP);
	}

	@Test
	void upAfterATimeoutOfTheStoreAndAMinuteAfterItsLastRefusal() {
		commit(PUT, CompletableFuture.failedFuture(new CoordinationException("no response")));
		commit(PUT, CompletableFuture.failedFuture(new CoordinationException("no response")));
		assertThat(health().getStatus()).isEqualTo(Status.UP);
		commit(PUT, CompletableFuture.failedFuture(new StoreAccessException("it is full", null)));
		commit(PUT, CompletableFuture.failedFuture(new StoreAccessException("it is full", null)));
		this.now += Duration.ofMinutes(1).toNanos();
		assertThat(health().getStatus()).isEqualTo(Status.UP);
	}

	private void commit(Transaction transaction, CompletableFuture<CommitResult> outcome) {
		CoordinationStore store = mock();
		given(store.commit(transaction)).willReturn(outcome);
		this.refusals.decorate(store).commit(transaction);
	}

	@Test
	void neverThrows() {
		ShardingRuntime broken = mock();
		given(broken.status()).willThrow(new IllegalStateException("broken"));
		Health health = new SmHealthIndicator(this.store, this.refusals, broken, new StateLosses(), null, this.messages,
				() -> this.readOnly)
			.health();
		assertThat(health.getStatus()).isEqualTo(Status.DOWN);
	}

	private Health health() {
		ShardingRuntime runtime = mock();
		given(runtime.participantId()).willReturn("p1");
		given(runtime.status()).willAnswer((call) -> this.status);
		given(runtime.managers()).willReturn(Map.of("orders", this.orders));
		return new SmHealthIndicator(this.store, this.refusals, runtime, new StateLosses(), null, this.messages,
				() -> this.readOnly)
			.health();
	}

}
