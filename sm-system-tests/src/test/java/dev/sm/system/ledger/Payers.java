package dev.sm.system.ledger;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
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
 * Sends payments with request ids to one {@link Payee} until it is closed, and retries
 * each one until it has an answer. It also sends concurrent duplicates, and repeats
 * payments that were answered before earlier faults. No fault waits for it.
 */
final class Payers implements AutoCloseable {

	static final int PERIOD_MILLIS = 200;

	private static final int THREADS = 4;

	/** Shorter than a pause, so that a retry can overtake its first attempt. */
	private static final Duration TIMEOUT = Duration.ofSeconds(3);

	/** Concurrent payments mostly have the same key. */
	private static final int PAYMENTS_IN_A_ROW = 50;

	private final AtomicInteger lastId = new AtomicInteger();

	private final Payee payee;

	private final Fleet fleet;

	private final Journal journal;

	private CompletableFuture<Void> threads = CompletableFuture.completedFuture(null);

	private volatile boolean closed;

	Payers(Payee payee, Fleet fleet, Journal journal) {
		this.payee = payee;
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
			int periodMillis = this.fleet.allReady() ? PERIOD_MILLIS : 500;
			Waits.sleep(periodMillis - System.currentTimeMillis() % periodMillis);
			int id = (last != null && last.answer() == null) ? last.id() : chooseId();
			String wallet = this.payee.prefix + id / PAYMENTS_IN_A_ROW % this.payee.keys;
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
			String path = "/" + this.payee.prefix + "s/" + wallet + "/" + id;
			String body = this.fleet.send(HttpMethod.POST, path, TIMEOUT);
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

	/** Who takes the payments. */
	enum Payee {

		/** {@link Wallets} are replaced over time, so that their values stay small. */
		WALLETS("wallet", Integer.MAX_VALUE),

		TILLS("till", Tills.ROWS);

		private final String prefix;

		private final int keys;

		Payee(String prefix, int keys) {
			this.prefix = prefix;
			this.keys = keys;
		}

		/** Returns a history without the payments to the other payee. */
		List<Event> select(List<Event> history) {
			return history.stream()
				.filter((event) -> !(event instanceof Payment payment) || payment.wallet().startsWith(this.prefix))
				.toList();
		}

	}

}
