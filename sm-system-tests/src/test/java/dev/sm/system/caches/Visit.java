package dev.sm.system.caches;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

import org.jspecify.annotations.Nullable;

/** The requests to one shop in one situation, and what they have seen. Thread-safe. */
final class Visit {

	/** Longer than a value is kept briefly, so that only a lasting one counts. */
	private static final long HITS_IN_A_ROW = Duration.ofMillis(1500).toNanos();

	/** The two seconds of C4 and B3, less what sm measures around the cached method. */
	private static final long SLOW_LOAD = Duration.ofMillis(1900).toNanos();

	/** The one second of C4 and B3, and time to store the value on a busy machine. */
	private static final long BRIEF_TTL = Duration.ofMillis(1300).toNanos();

	private final Shop shop;

	private final int product;

	private final Situation situation;

	/** The highest price whose eviction has returned. */
	private final AtomicInteger evicted = new AtomicInteger();

	private final List<CompletableFuture<Answer>> answers = new CopyOnWriteArrayList<>();

	private final List<CompletableFuture<Long>> unrelated = new CopyOnWriteArrayList<>();

	private final List<CompletableFuture<?>> evictions = new CopyOnWriteArrayList<>();

	Visit(Shop shop, int product, Situation situation) {
		this.shop = shop;
		this.product = product;
		this.situation = situation;
	}

	/** Caches the report, and begins to count loads. */
	void warm() {
		report().join();
		this.shop.get("/loads").join();
	}

	void read() {
		int atLeast = this.evicted.get();
		long sent = System.nanoTime();
		this.answers.add(report().thenApply((text) -> new Answer(sent, atLeast, Report.parse(text))));
	}

	private CompletableFuture<String> report() {
		return this.shop.get("/report/" + this.product + "/" + this.situation.sync() + "/" + this.situation.caller());
	}

	void readUnrelatedPage() {
		long sent = System.nanoTime();
		this.unrelated.add(this.shop.get("/unrelated").thenApply((text) -> System.nanoTime() - sent));
	}

	/** Evicts the report, after this price has been committed. */
	void evict(int price) {
		this.evictions.add(
				this.shop.get("/evict/" + this.product).thenRun(() -> this.evicted.accumulateAndGet(price, Math::max)));
	}

	/**
	 * Waits for all answers, and throws if a request has failed.
	 * @param calmSince when the disturbance ended
	 */
	Result result(long calmSince) {
		this.evictions.forEach(CompletableFuture::join);
		List<Answer> all = this.answers.stream().map(CompletableFuture::join).toList();
		long slowest = this.unrelated.stream().mapToLong(CompletableFuture::join).max().orElseThrow();
		List<Answer> calm = all.stream().filter((answer) -> answer.sent() >= calmSince).toList();
		return new Result(Integer.parseInt(this.shop.get("/loads").join()), recovery(calm, calmSince),
				100 * calm.stream().filter(Answer::isHit).count() / calm.size(),
				all.stream().filter(Answer::isTooOld).count(), Duration.ofNanos(slowest));
	}

	/** Returns the time until all requests were hits again for a while, if they were. */
	private static @Nullable Duration recovery(List<Answer> answers, long calmSince) {
		Answer first = null;
		for (Answer answer : answers) {
			if (!answer.isHit()) {
				first = null;
			}
			else if (first == null) {
				first = answer;
			}
			else if (answer.sent() - first.sent() >= HITS_IN_A_ROW) {
				return Duration.ofNanos(first.sent() - calmSince);
			}
		}
		return null;
	}

	/**
	 * @param atLeast the highest price whose eviction had returned before the request
	 */
	private record Answer(long sent, int atLeast, Report report) {

		boolean isHit() {
			return this.report.ended() < this.sent;
		}

		boolean isTooOld() {
			boolean keptBriefly = this.report.ended() - this.report.began() > SLOW_LOAD
					&& this.sent - this.report.ended() < BRIEF_TTL;
			return this.report.price() < this.atLeast && !keptBriefly;
		}

	}

	/**
	 * @param recovery the time from the end of the disturbance until there were lasting
	 * hits again, or {@code null} if there were none
	 * @param hitPercent the share of hits after the disturbance
	 * @param oldAnswers the answers that were older than C4 and B3 allow
	 * @param slowestUnrelated the longest time of a page that uses no cache
	 */
	record Result(int loads, @Nullable Duration recovery, long hitPercent, long oldAnswers, Duration slowestUnrelated) {

		@Override
		public String toString() {
			String hits = (this.recovery != null) ? "after %3.1f s".formatted(this.recovery.toMillis() / 1000.0)
					: "never";
			return "%3d loads, %3d %% hits, lasting %-11s, %3d old, other page %4.1f s".formatted(this.loads,
					this.hitPercent, hits, this.oldAnswers, this.slowestUnrelated.toMillis() / 1000.0);
		}

	}

}
