package dev.sm.benchmarks.cache;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * The turns of all contenders at one task. A ratio is the median of the ratios of each
 * turn, so that a slow minute affects both sides.
 */
final class SpeedTable<C extends Named> {

	private final String title;

	private final Figure figure;

	private final List<C> contenders;

	private final Map<String, List<Turn>> turns = new LinkedHashMap<>();

	SpeedTable(String title, Figure figure, List<C> contenders) {
		this.figure = figure;
		this.title = title;
		this.contenders = contenders;
		contenders.forEach((contender) -> this.turns.put(contender.name(), new ArrayList<>()));
	}

	/** Everybody's turn, beginning with another one each time; one before 0 warms up. */
	void turn(int number, Function<C, Turn> task) {
		for (int i = 0; i < this.contenders.size(); i++) {
			C contender = this.contenders.get(Math.floorMod(i + number, this.contenders.size()));
			Turn turn = task.apply(contender);
			if (number >= 0) {
				of(contender).add(turn);
			}
		}
	}

	void print(String peer) {
		System.out.printf("%n%s%n%n| | ops/s | p50 us | p99 us | bytes/op | %s, relative to %s |%n", this.title,
				this.figure.label, peer);
		System.out.println("|---|---:|---:|---:|---:|---:|");
		this.turns.forEach((name, all) -> System.out.printf(Locale.ROOT,
				"| %s | %,.0f | %.1f | %.1f | %,.0f | %.2f |%n", name, median(all, Turn::rate), median(all, Turn::p50),
				median(all, Turn::p99), median(all, Turn::bytes), ratio(name, peer)));
	}

	/** Returns the median of a contender's operations per second. */
	double rate(String name) {
		return median(Objects.requireNonNull(this.turns.get(name)), Turn::rate);
	}

	double ratio(String name, String peer) {
		List<Turn> own = Objects.requireNonNull(this.turns.get(name));
		List<Turn> other = Objects.requireNonNull(this.turns.get(peer));
		return median(IntStream.range(0, own.size()).boxed().toList(),
				(i) -> this.figure.of(own.get(i)) / this.figure.of(other.get(i)));
	}

	private List<Turn> of(C contender) {
		return this.turns.computeIfAbsent(contender.name(), (name) -> new ArrayList<>());
	}

	private static <T> double median(List<T> all, ToDoubleFunction<T> figure) {
		double[] sorted = all.stream().mapToDouble(figure).sorted().toArray();
		return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
	}

	/** The figure by which contenders are compared. */
	enum Figure {

		P50("p50"), RATE("ops/s");

		private final String label;

		Figure(String label) {
			this.label = label;
		}

		double of(Turn turn) {
			return (this == P50) ? turn.p50() : turn.rate();
		}

	}

}
