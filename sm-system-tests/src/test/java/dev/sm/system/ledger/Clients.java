package dev.sm.system.ledger;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

import dev.sm.system.launcher.Fleet;
import dev.sm.system.launcher.Waits;
import dev.sm.system.ledger.Event.Answer;
import dev.sm.system.ledger.Event.Call;
import dev.sm.system.ledger.Event.Outcome;

import org.springframework.http.HttpMethod;

/** Sends the requests of a seed, each once, until it is closed. */
final class Clients implements AutoCloseable {

	private static final int THREADS = 8;

	/**
	 * So many requests in a row have passed all instances and shards, with near
	 * certainty.
	 */
	private static final int STREAK = 100;

	private final AtomicInteger requests = new AtomicInteger();

	private final Fleet fleet;

	private final long seed;

	private final Journal journal;

	private final CompletableFuture<Void> threads;

	private volatile boolean closed;

	private volatile Predicate<Operation> skipped = (_) -> false;

	/** How many requests were served since the last failure. */
	private final AtomicInteger served = new AtomicInteger();

	Clients(Fleet fleet, long seed, Journal journal) {
		this.fleet = fleet;
		this.seed = seed;
		this.journal = journal;
		this.threads = Fleet.inParallel(THREADS, (thread) -> work());
	}

	private void work() {
		while (!this.closed) {
			// All clients wake together, so that their requests meet. They slow down
			// while an instance is away, because its start needs the processors.
			int period = this.fleet.allReady() ? 100 : 500;
			Waits.sleep(period - System.currentTimeMillis() % period);
			int request = this.requests.getAndIncrement();
			Operation operation = Operation.of(this.seed, request);
			if (this.skipped.test(operation)) {
				continue;
			}
			long begin = Journal.now();
			Answer answer = send(request);
			this.journal.add(new Call(begin, Journal.now(), request, operation, answer));
			count(answer.outcome());
		}
	}

	void skip(Predicate<Operation> skipped) {
		this.skipped = skipped;
	}

	private Answer send(int request) {
		try {
			return Journal.JSON.readValue(
					this.fleet.send(HttpMethod.POST, "/" + this.seed + "/" + request, Duration.ofSeconds(40)),
					Answer.class);
		}
		catch (IOException ex) {
			return new Answer(Outcome.NO_ANSWER, null, ex.toString());
		}
	}

	private void count(Outcome outcome) {
		if (outcome == Outcome.CONFIRMED || outcome == Outcome.DECLINED) {
			this.served.incrementAndGet();
		}
		else {
			this.served.set(0);
		}
	}

	/**
	 * Waits until many further requests in a row were served, or for a minute in vain.
	 */
	void awaitService() {
		this.served.set(0);
		Waits.isTrue(Duration.ofMinutes(1), () -> this.served.get() >= STREAK);
	}

	@Override
	public void close() {
		this.closed = true;
		this.threads.join();
	}

}
