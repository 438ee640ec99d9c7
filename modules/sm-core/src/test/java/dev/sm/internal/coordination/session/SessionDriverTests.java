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
import dev.sm.internal.concurrent.EventLoop;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;

@Timeout(60)
class SessionDriverTests {

	/** Tests wait for a renewal, but the session must outlast a pause of the machine. */
	private static final Duration TTL = Duration.ofSeconds(3);

	private final SwitchableStore store = new SwitchableStore(
			LocalCoordinationStore.shared("membership-" + UUID.randomUUID()));

	private final EventLoop loop = new EventLoop("sm-membership-test");

	private final SessionDriver driver = new SessionDriver(this.store, TTL, this.loop);

	private final List<String> notifications = Collections.synchronizedList(new ArrayList<>());

	private volatile SessionValidity latest;

	@AfterEach
	void close() {
		this.driver.stop();
		this.loop.close(TimeUnit.SECONDS.toNanos(5));
		this.store.close();
	}

	@Test
	void statusBeforeTheStartIsNotValid() {
		assertThat(this.driver.status()).isEqualTo(new MembershipStatus(false, null, "not started"));
	}

	@Test
	void lateListenerIsNotifiedOfTheCurrentSession() {
		this.driver.start();
		eventually(() -> this.driver.status().valid());
		this.driver.addListener(new Recorder());
		eventually(() -> this.notifications.size() == 1);
	}

	@Test
	@Tag("full")
	void lostSessionIsReplaced() {
		SessionDriver brief = new SessionDriver(this.store, Duration.ofSeconds(1), this.loop);
		brief.addListener(new Recorder());
		brief.start();
		eventually(() -> !this.notifications.isEmpty());
		this.store.cut();
		eventually(() -> !brief.status().valid() && lastError(brief).contains("the store is away"));
		String lost = this.latest.id();
		this.store.join();
		eventually(() -> !this.latest.id().equals(lost));
		// a pause of the machine may end further sessions
		assertThat(List.copyOf(this.notifications)).containsSubsequence("began " + lost, "ended " + lost)
			.doesNotHaveDuplicates();
		eventually(() -> this.latest.id().equals(brief.status().sessionId()));
		brief.stop();
	}

	@Test
	void sessionIsRenewedWhileTheLoopIsBusy() {
		this.driver.addListener(new Recorder());
		this.driver.start();
		eventually(() -> this.notifications.size() == 1);
		CountDownLatch busy = hold();
		awaitRenewal();
		assertThat(this.driver.status().valid()).isTrue();
		busy.countDown();
		assertThat(this.notifications).hasSize(1);
	}

	@Test
	void stuckLoopEndsTheSessionUntilItResponds() {
		SessionDriver impatient = new SessionDriver(this.store, Duration.ofMillis(300), this.loop,
				Duration.ofMillis(900));
		impatient.start();
		eventually(() -> impatient.status().valid());
		CountDownLatch stuck = hold();
		eventually(() -> !impatient.status().valid() && lastError(impatient).contains("has not responded"));
		stuck.countDown();
		eventually(() -> impatient.status().valid());
		impatient.stop();
	}

	private void awaitRenewal() {
		SessionValidity session = this.latest;
		long until = session.validUntilNanos();
		eventually(() -> session.validUntilNanos() - until > 0);
	}

	private static String lastError(SessionDriver driver) {
		return String.valueOf(driver.status().lastError());
	}

	/** Keeps the loop busy. */
	private CountDownLatch hold() {
		CountDownLatch latch = new CountDownLatch(1);
		this.loop.execute(() -> {
			try {
				latch.await(60, TimeUnit.SECONDS);
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
		});
		return latch;
	}

	@Test
	void stopRemovesWhatIsBoundToTheSession() throws Exception {
		this.driver.start();
		eventually(() -> this.driver.status().valid());
		this.store.commit(Transaction.builder().put("/sm/key", "value", this.driver.status().sessionId()).build())
			.toCompletableFuture()
			.get();
		this.driver.stop().toCompletableFuture().get(10, TimeUnit.SECONDS);
		assertThat(this.store.get("/sm/key").toCompletableFuture().get()).isNull();
		assertThat(this.driver.status().valid()).isFalse();
	}

	@Test
	void sessionThatIsStillBeingOpenedIsClosedByTheStop() throws Exception {
		CompletableFuture<Void> responses = new CompletableFuture<>();
		this.store.delayAnswers(responses);
		this.driver.start();
		CompletionStage<Void> stopped = this.driver.stop();
		responses.complete(null);
		stopped.toCompletableFuture().get(10, TimeUnit.SECONDS);
		assertThat(this.store.openSessions()).isEmpty();
	}

	@Test
	void listenerThatThrowsHarmsNoOther() {
		this.driver.addListener(new Recorder() {

			@Override
			public void began(SessionValidity validity) {
				throw new IllegalStateException("expected by a test");
			}

		});
		this.driver.addListener(new Recorder());
		this.driver.start();
		eventually(() -> this.notifications.size() == 1);
		assertThat(this.driver.status().valid()).isTrue();
	}

	/**
	 * The store's timer starts when it gets a request, however late its answer arrives.
	 */
	@Test
	void validityCountsFromTheRequestAndNotFromItsAnswer() {
		CompletableFuture<Void> opened = new CompletableFuture<>();
		CompletableFuture<Void> renewed = new CompletableFuture<>();
		this.store.delayAnswers(opened);
		this.driver.addListener(new Recorder());
		this.driver.start();
		long openedAt = answer(opened, renewed);
		eventually(() -> this.latest != null);
		long firstExpiry = this.latest.earliestExpiryNanos();
		assertThat(firstExpiry - openedAt).isLessThanOrEqualTo(TTL.toNanos());
		long renewedAt = answer(renewed, new CompletableFuture<>());
		eventually(() -> this.latest.earliestExpiryNanos() != firstExpiry);
		assertThat(this.latest.earliestExpiryNanos() - renewedAt).isLessThanOrEqualTo(TTL.toNanos());
		this.store.delayAnswers(renewed);
	}

	@Test
	void nextRenewalFindsThatTheStoreHasLostTheSession() {
		this.driver.addListener(new Recorder());
		this.driver.start();
		eventually(() -> this.latest != null);
		String lost = this.latest.id();
		Futures.join(this.store.endSession(lost));
		eventually(() -> !this.latest.id().equals(lost));
		assertThat(this.latest.afterLoss()).isTrue();
		assertThat(List.copyOf(this.notifications)).startsWith("began " + lost, "ended " + lost);
	}

	@Test
	void listenerLearnsOfTheEndWhileTheLoopIsBusy() {
		CompletableFuture<SessionValidity> expired = new CompletableFuture<>();
		this.driver.addListener(new Recorder() {

			@Override
			public void expired(SessionValidity session) {
				expired.complete(session);
			}

		});
		this.driver.start();
		eventually(() -> this.latest != null);
		CountDownLatch busy = hold();
		assertThat(this.driver.stop()).succeedsWithin(Duration.ofSeconds(20));
		assertThat(expired).isCompletedWithValue(this.latest);
		busy.countDown();
	}

	/**
	 * Waits for a request, lets its answer through, and returns a time between the two.
	 */
	private long answer(CompletableFuture<Void> answer, CompletableFuture<Void> nextAnswer) {
		eventually(() -> answer.getNumberOfDependents() > 0);
		this.store.delayAnswers(nextAnswer);
		long now = this.loop.nowNanos();
		answer.complete(null);
		return now;
	}

	private static void eventually(Callable<Boolean> condition) {
		Awaitility.await().atMost(Duration.ofSeconds(20)).pollInterval(Duration.ofMillis(10)).until(condition);
	}

	/**
	 * Records its notifications.
	 */
	private class Recorder implements MembershipListener {

		@Override
		public void began(SessionValidity validity) {
			SessionDriverTests.this.latest = validity;
			SessionDriverTests.this.notifications.add("began " + validity.id());
		}

		@Override
		public void ended(SessionValidity validity, String reason) {
			SessionDriverTests.this.notifications.add("ended " + validity.id());
		}

	}

}
