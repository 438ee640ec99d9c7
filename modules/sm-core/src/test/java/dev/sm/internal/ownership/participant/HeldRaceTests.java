package dev.sm.internal.ownership.participant;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

import dev.sm.fixture.Races;
import dev.sm.internal.coordination.session.SessionEvent;
import dev.sm.internal.coordination.session.SessionStateMachine;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.document.ShardCount;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A thread that has seen a shard not held never sees it held again, whatever happens to
 * the session or the shard at that instant.
 */
@Tag("nightly")
class HeldRaceTests {

	private static final Duration TTL = Duration.ofNanos(1000);

	@Test
	void aRenewalThatComesLateRevivesNothing() {
		Races.holds("held, renewed late", () -> {
			AtomicLong clock = new AtomicLong();
			SessionStateMachine machine = new SessionStateMachine(TTL);
			machine.on(new SessionEvent.Start(), 0);
			machine.on(new SessionEvent.Opened("s", TTL, 0), 0);
			SessionValidity validity = machine.session().orElseThrow();
			OwnedShard shard = new OwnedShard("orders", "orders", "1", null, 1, new ShardCount(2, null), clock::get,
					validity);
			race(shard::held, () -> machine.on(new SessionEvent.Renewed("s", 800), clock.get()), () -> clock.set(950));
		});
	}

	@Test
	void shardsOfAnEndedSessionAreNeverHeldAgain() {
		Races.holds("held, session lost", () -> {
			SessionStateMachine machine = new SessionStateMachine(TTL);
			machine.on(new SessionEvent.Start(), 0);
			machine.on(new SessionEvent.Opened("s", TTL, 0), 0);
			SessionValidity validity = machine.session().orElseThrow();
			OwnedShard shard = new OwnedShard("orders", "orders", "1", null, 1, new ShardCount(2, null), () -> 0,
					validity);
			AtomicBoolean lost = new AtomicBoolean();
			Runnable reader = () -> {
				boolean before = lost.get();
				Races.require(!(shard.held() && before), "not held after the loss");
			};
			Races.runConcurrently(reader, () -> {
				machine.on(new SessionEvent.Renewed("s", 0), 0);
				machine.on(new SessionEvent.Lost("s"), 0);
				lost.set(true);
			}, reader);
		});
	}

	@Test
	void aShardThatIsReleasedIsNotHeldAgain() {
		Races.holds("held, released", () -> {
			OwnedShard shard = new OwnedShard("orders", "orders", "1", null, 1, new ShardCount(2, null), () -> 0, null);
			race(shard::held, shard::release);
		});
	}

	@Test
	void validityThatDependsOnlyOnTheClockIsCaught() {
		Races.breaks("held, by the clock alone", () -> {
			AtomicLong clock = new AtomicLong();
			AtomicLong validUntil = new AtomicLong(900);
			race(() -> clock.get() < validUntil.get(), () -> {
				if (clock.get() < validUntil.get()) {
					validUntil.set(1700);
				}
			}, () -> clock.set(950));
		});
	}

	private static void race(BooleanSupplier held, Runnable... others) {
		Runnable reader = () -> {
			boolean first = held.getAsBoolean();
			Races.require(first || !held.getAsBoolean(), "never held again");
		};
		Runnable[] all = new Runnable[others.length + 1];
		System.arraycopy(others, 0, all, 1, others.length);
		all[0] = reader;
		Races.runConcurrently(all);
	}

}
