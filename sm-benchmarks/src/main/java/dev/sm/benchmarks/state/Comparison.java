package dev.sm.benchmarks.state;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleSupplier;

import org.springframework.util.Assert;

/** Cases in which sm and a peer take turns. The median of each side's rates counts. */
final class Comparison {

	private static final Duration WARM_UP = Duration.ofSeconds(20);

	private static final int TURNS = 3;

	private final List<Case> cases;

	/**
	 * Selects the cases.
	 * @param names the cases to run, or none for all
	 */
	Comparison(List<Case> all, List<String> names) {
		List<String> known = all.stream().map(Case::name).toList();
		Assert.isTrue(known.containsAll(names), () -> "The cases are " + known);
		this.cases = all.stream().filter((each) -> names.isEmpty() || names.contains(each.name())).toList();
	}

	/** Call it while the database is near, so that the JIT sees many operations. */
	void warmUp() {
		for (long begun = System.nanoTime(); System.nanoTime() - begun < WARM_UP.toNanos();) {
			for (Case each : this.cases) {
				each.sm().getAsDouble();
				each.peer().getAsDouble();
			}
		}
	}

	/** Measures all cases, and prints a table with the conditions above it. */
	List<ThroughputChart.Bar> measure(String conditions) {
		System.out.printf("%s%n%-17s %-42s %9s %9s %7s %6s%n", conditions, "case", "operations a second", "sm", "peer",
				"ratio", "goal");
		return this.cases.stream().map(Comparison::measure).toList();
	}

	/** The first turn does not count. */
	private static ThroughputChart.Bar measure(Case each) {
		List<Double> sm = new ArrayList<>();
		List<Double> peer = new ArrayList<>();
		for (int turn = 0; turn <= TURNS; turn++) {
			sm.add(each.sm().getAsDouble());
			peer.add(each.peer().getAsDouble());
		}
		ThroughputChart.Bar bar = new ThroughputChart.Bar(each.group(), each.label(), median(sm.subList(1, sm.size())),
				median(peer.subList(1, peer.size())));
		System.out.printf("%-17s %-42s %,9.0f %,9.0f %7.2f %6s%s%n", each.name(), each.label(), bar.sm(), bar.peer(),
				bar.ratio(), (each.goal() > 0) ? each.goal() : "", (bar.ratio() < each.goal()) ? "  missed" : "");
		return bar;
	}

	private static double median(List<Double> values) {
		return values.stream().sorted().toList().get(values.size() / 2);
	}

	/**
	 * @param goal the least ratio that sm should reach, or 0 for none
	 * @param sm runs a turn with sm, and returns its operations a second
	 * @param peer does the same without sm
	 */
	record Case(String name, String group, String label, double goal, DoubleSupplier sm, DoubleSupplier peer) {
	}

}
