package dev.sm.system.ledger;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.system.launcher.Fleet;
import dev.sm.system.launcher.Waits;
import dev.sm.system.ledger.Event.Payment;
import dev.sm.system.ledger.Wallets.Booking;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpMethod;

/**
 * Sends payments with request ids to the {@link Wallets} until it is closed, and retries
 * each one until it has an answer. It also sends concurrent duplicates, and repeats
 * payments that were answered before earlier faults. No fault waits for it.
 */
final class Payers implements AutoCloseable {

	private static final int THREADS = 4;

	/** Shorter than a pause, so that a retry can overtake its first attempt. */
	private static final Duration TIMEOUT = Duration.ofSeconds(3);

	/** Wallets are replaced over time, so that their values stay small. */
	private static final int PAYMENTS_PER_WALLET = 50;

	private final AtomicInteger lastId = new AtomicInteger();

	private final Fleet fleet;

	private final Journal journal;

	private CompletableFuture<Void> threads = CompletableFuture.completedFuture(null);

	private volatile boolean closed;

	Payers(Fleet fleet, Journal journal) {
		this.fleet = fleet;
		this.journal = journal;
	}

	void start() {
		this.threads = Fleet.inParallel(THREADS, (thread) -> work());
	}

	private void work() {
		Payment last = null;
		while (!this.closed) {
			// All payers wake together, so that their payments share commits. They slow
			// down while an instance is away, because its startup needs the processors.
			int periodMillis = this.fleet.allReady() ? 200 : 500;
			Waits.sleep(periodMillis - System.currentTimeMillis() % periodMillis);
			int id = (last != null && last.answer() == null) ? last.id() : chooseId();
			String wallet = "wallet" + id / PAYMENTS_PER_WALLET;
			long begin = Journal.now();
			Booking answer = send(wallet, id);
			last = new Payment(begin, Journal.now(), wallet, id, answer);
			this.journal.add(last);
		}
	}

	/** Returns the latest id, any earlier one, or a new one. */
	private int chooseId() {
		ThreadLocalRandom random = ThreadLocalRandom.current();
		return switch (random.nextInt(5)) {
			case 0 -> this.lastId.get();
			case 1 -> random.nextInt(this.lastId.get() + 1);
			default -> this.lastId.incrementAndGet();
		};
	}

	private @Nullable Booking send(String wallet, int id) {
		try {
			String body = this.fleet.send(HttpMethod.POST, "/wallets/" + wallet + "/" + id, TIMEOUT);
			return body.isEmpty() ? null : Journal.JSON.readValue(body, Booking.class);
		}
		catch (IOException ex) {
			return null;
		}
	}

	@Override
	public void close() {
		this.closed = true;
		this.threads.join();
	}

}
