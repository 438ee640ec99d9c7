package dev.sm.internal.ownership;

import java.util.concurrent.CompletableFuture;

import dev.sm.internal.ownership.Permits.Permit;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class PermitsTests {

	private final LosableShard shard = new LosableShard("0", 1);

	private final Permits permits = this.shard.calls();

	@Test
	void drainWaitsForRunningCallsAndAdmitsNoNewOnes() {
		Permit first = call();
		Permit second = call();
		CompletableFuture<Boolean> drained = this.permits.drain();
		assertThat(call()).isNull();
		first.close();
		assertThat(drained).isNotDone();
		assertThat(second.isValid()).isTrue();
		second.close();
		assertThat(drained).isDone();
	}

	@Test
	void drainOfAnIdleShardCompletesImmediately() {
		assertThat(this.permits.drain()).isDone();
	}

	@Test
	void drainWaitsForARunningCallEvenIfTheShardWasIdleEarlier() {
		call().close();
		call();
		assertThat(this.permits.drain()).isNotDone();
	}

	@Test
	void permitThatIsClosedTwiceCountsOnce() {
		call();
		Permit permit = call();
		permit.close();
		permit.close();
		assertThat(this.permits.drain()).isNotDone();
	}

	@Test
	void nestedCallIsAdmittedOnlyWhileTheDrainWaitsForAnOlderOne() {
		Permit older = call();
		CompletableFuture<Boolean> drained = this.permits.drain();
		assertThat(nestedCall().isFromBeforeDrain()).isFalse();
		older.close();
		assertThat(nestedCall()).isNull();
		assertThat(drained).isNotDone();
	}

	@Test
	void callThatTheDrainDependsOnIsAdmittedOnlyUntilTheDrainHasEnded() {
		Permit open = call();
		CompletableFuture<Boolean> drained = this.permits.drain();
		Permit completing = this.permits.tryAcquireInDrain();
		open.close();
		assertThat(drained).isNotDone();
		completing.close();
		assertThat(this.permits.tryAcquireInDrain()).isNull();
	}

	@Test
	void duplicatedPermitDelaysTheDrainAfterTheOriginalIsClosed() {
		Permit original = call();
		CompletableFuture<Boolean> drained = this.permits.drain();
		Permit duplicate = original.duplicate();
		original.close();
		assertThat(duplicate.isFromBeforeDrain()).isTrue();
		assertThat(drained).isNotDone();
	}

	@Test
	void lossOfTheShardInvalidatesPermitsAndAdmitsNothing() {
		Permit running = call();
		this.shard.expireUnnoticed();
		assertThat(running.shard().held()).isFalse();
		assertNothingMayRun(running);
	}

	@Test
	void revokedPermitsStayInvalidAfterAnotherDrain() {
		Permit running = call();
		this.permits.revoke();
		assertThat(this.permits.drain()).isNotDone();
		assertNothingMayRun(running);
	}

	private void assertNothingMayRun(Permit running) {
		assertThat(running.isValid()).isFalse();
		assertThat(call()).isNull();
		assertThat(nestedCall()).isNull();
		assertThat(this.permits.tryAcquireInDrain()).isNull();
	}

	private Permit call() {
		return this.permits.tryAcquire(false);
	}

	private Permit nestedCall() {
		return this.permits.tryAcquire(true);
	}

}
