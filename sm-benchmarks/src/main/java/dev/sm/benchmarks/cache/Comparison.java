package dev.sm.benchmarks.cache;

import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

import dev.sm.benchmarks.cache.SpeedTable.Figure;

/**
 * One operation with sm and without it. Each call gets a number that no other call has.
 */
record Comparison(String title, int callers, LongConsumer sm, LongConsumer peer) {

	private static final int WARM_UP_TURNS = 3;

	private static final AtomicLong numbers = new AtomicLong();

	Comparison(String title, LongConsumer sm, LongConsumer peer) {
		this(title, SpeedBenchmark.THREADS, sm, peer);
	}

	static void require(boolean right) {
		if (!right) {
			throw new IllegalStateException("an operation has returned a wrong result");
		}
	}

	/** Lets both sides take turns, and prints a row of a table. */
	void run(int turns, long nanos) {
		SpeedTable<Side> table = new SpeedTable<>(this.title, Figure.RATE,
				List.of(new Side("sm", this.sm), new Side("peer", this.peer)));
		for (int turn = -WARM_UP_TURNS; turn < turns; turn++) {
			table.turn(turn, (side) -> Turn.threads(nanos, this.callers,
					(thread) -> (call) -> side.operation().accept(numbers.incrementAndGet())));
		}
		System.out.printf(Locale.ROOT, "| %s | %,.0f | %,.0f | %.2f |%n", this.title, table.rate("sm"),
				table.rate("peer"), table.ratio("sm", "peer"));
	}

	private record Side(String name, LongConsumer operation) implements Named {
	}

}
