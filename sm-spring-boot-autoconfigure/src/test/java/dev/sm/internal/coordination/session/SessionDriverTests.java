package dev.sm.internal.coordination.session;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

import dev.sm.coordination.Transaction;
import dev.sm.fixture.SwitchableStore;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;

@Timeout(60)
class SessionDriverTests {

	private final SwitchableStore store = new SwitchableStore(
			LocalCoordinationStore.shared("membership-" + UUID.randomUUID()));

	private final EventLoop loop = new EventLoop("sm-membership-test");

	private final SessionDriver membership = new SessionDriver(this.store, Duration.ofSeconds(2), this.loop);

	private final List<String> told = Collections.synchronizedList(new ArrayList<>());

	@AfterEach
	void close() {
		this.membership.stop();
		this.loop.close(TimeUnit.SECONDS.toNanos(5));
		this.store.close();
	}

	@Test
	void statusBeforeTheStartIsNotValid() {
		assertThat(this.membership.status()).isEqualTo(new MembershipStatus(false, null, "not started"));
	}

	@Test
	void startedDriverHasASessionAndKeepsIt() {
		this.membership.addListener(new Recorder());
		this.membership.start();
		eventually(() -> this.membership.status().valid());
		String incarnation = this.membership.status().incarnation();
		long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2500);
		eventually(() -> System.nanoTime() - until > 0);
		assertThat(this.membership.status().incarnation()).isEqualTo(incarnation);
		assertThat(this.told).containsExactly("began " + incarnation);
	}

	@Test
	void lateListenerIsToldOfThePresentLife() {
		this.membership.start();
		eventually(() -> this.membership.status().valid());
		this.membership.addListener(new Recorder());
		eventually(() -> this.told.size() == 1);
	}

	@Test
	void lostSessionIsReplaced() {
		this.membership.addListener(new Recorder());
		this.membership.start();
		eventually(() -> this.membership.status().valid());
		String first = this.membership.status().incarnation();
		this.store.cut();
		eventually(() -> !this.membership.status().valid());
		assertThat(this.membership.status().lastError()).contains("the store is away");
		this.store.join();
		eventually(() -> this.told.size() == 3);
		assertThat(this.told).containsExactly("began " + first, "ended " + first,
				"began " + this.membership.status().incarnation());
	}

	@Test
	void loopThatIsBusyForLongerThanTheTimeToLiveLosesNoSession() {
		this.membership.addListener(new Recorder());
		this.membership.start();
		eventually(() -> this.told.size() == 1);
		long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2500);
		CountDownLatch busy = hold();
		eventually(() -> System.nanoTime() - until > 0);
		assertThat(this.membership.status().valid()).isTrue();
		busy.countDown();
		assertThat(this.told).hasSize(1);
	}

	@Test
	void loopThatNeverAnswersGivesTheSessionUpUntilItDoes() {
		SessionDriver impatient = new SessionDriver(this.store, Duration.ofMillis(300), this.loop,
				Duration.ofMillis(900));
		impatient.start();
		eventually(() -> impatient.status().valid());
		CountDownLatch stuck = hold();
		eventually(() -> !impatient.status().valid());
		assertThat(impatient.status().lastError()).contains("has not answered");
		stuck.countDown();
		eventually(() -> impatient.status().valid());
		impatient.stop();
	}

	/** Keeps the loop busy. */
	private CountDownLatch hold() {
		CountDownLatch latch = new CountDownLatch(1);
		this.loop.execute(() -> {
			try {
				latch.await(20, TimeUnit.SECONDS);
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
		});
		return latch;
	}

	@Test
	void stopRemovesWhatIsBoundToTheSession() throws Exception {
		this.membership.start();
		eventually(() -> this.membership.status().valid());
		this.store.commit(Transaction.builder().put("/sm/key", "value", this.membership.status().incarnation()).build())
			.toCompletableFuture()
			.get();
		this.membership.stop().toCompletableFuture().get(10, TimeUnit.SECONDS);
		assertThat(this.store.get("/sm/key").toCompletableFuture().get()).isNull();
		assertThat(this.membership.status().valid()).isFalse();
	}

	@Test
	void sessionThatIsStillBeingOpenedIsClosedByTheStop() throws Exception {
		CompletableFuture<Void> answers = new CompletableFuture<>();
		this.store.delayAnswers(answers);
		this.membership.start();
		CompletionStage<Void> stopped = this.membership.stop();
		answers.complete(null);
		stopped.toCompletableFuture().get(10, TimeUnit.SECONDS);
		assertThat(this.store.openSessions()).isEmpty();
	}

	@Test
	void listenerThatThrowsHarmsNoOther() {
		this.membership.addListener(new Recorder() {

			@Override
			public void began(SessionValidity incarnation) {
				throw new IllegalStateException("expected by a test");
			}

		});
		this.membership.addListener(new Recorder());
		this.membership.start();
		eventually(() -> this.told.size() == 1);
		assertThat(this.membership.status().valid()).isTrue();
	}

	private static void eventually(Callable<Boolean> condition) {
		Awaitility.await().atMost(Duration.ofSeconds(20)).pollInterval(Duration.ofMillis(10)).until(condition);
	}

	/**
	 * Records what it is told.
	 */
	private class Recorder implements MembershipListener {

		@Override
		public void began(SessionValidity incarnation) {
			SessionDriverTests.this.told.add("began " + incarnation.id());
		}

		@Override
		public void ended(SessionValidity incarnation, String reason) {
			SessionDriverTests.this.told.add("ended " + incarnation.id());
		}

	}

}
