package dev.sm.internal.operations.event;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

import dev.sm.internal.operations.event.Cause.Kind;
import org.jspecify.annotations.Nullable;

/**
 * Summary of causes: it merges those that several services report, and the stops and
 * starts of a rolling restart.
 */
final class Digest {

	/** The time within which equal causes of several services are merged: 5 s. */
	private static final long TOGETHER = 5000;

	/** The maximum time between the steps of a rolling restart: 2 min. */
	private static final long STEP = 120_000;

	private Digest() {
	}

	/**
	 * Merges causes.
	 * @param causes the causes, the oldest first; they stay unchanged
	 */
	static List<Cause> of(Collection<Cause> causes) {
		List<Cause> merged = new ArrayList<>();
		for (Cause cause : causes) {
			Cause same = same(merged, cause);
			if (same != null) {
				same.add(cause);
			}
			else {
				merged.add(cause.copy());
			}
		}
		return restarts(merged);
	}

	private static @Nullable Cause same(List<Cause> merged, Cause cause) {
		for (int i = merged.size() - 1; i >= 0 && cause.at - merged.get(i).at < TOGETHER; i--) {
			if (merged.get(i).isSame(cause, TOGETHER)) {
				return merged.get(i);
			}
		}
		return null;
	}

	private static List<Cause> restarts(List<Cause> causes) {
		List<Cause> result = new ArrayList<>();
		List<Cause> run = new ArrayList<>();
		for (Cause cause : causes) {
			boolean follows = cause.isPartOfRestart()
					&& (run.isEmpty() || cause.at - run.get(run.size() - 1).at < STEP);
			if (!follows) {
				result.addAll(restart(run));
				run.clear();
			}
			if (cause.isPartOfRestart()) {
				run.add(cause);
			}
			else {
				result.add(cause);
			}
		}
		result.addAll(restart(run));
		return result;
	}

	/**
	 * Returns one cause if at least two participants have stopped and two have joined,
	 * else the given causes.
	 */
	private static List<Cause> restart(List<Cause> run) {
		int first = 0;
		while (first < run.size() && run.get(first).kind != Kind.LEAVING) {
			first++;
		}
		List<Cause> steps = run.subList(first, run.size());
		int stopped = (int) steps.stream().filter((cause) -> cause.kind == Kind.LEAVING).count();
		long came = steps.stream().filter((cause) -> cause.kind == Kind.JOINED).count();
		if (stopped < 2 || came < 2) {
			return List.copyOf(run);
		}
		Cause restart = new Cause(steps.get(0).number, Kind.RESTART, "", "", steps.get(0).at);
		restart.end(restart.at);
		steps.forEach(restart::add);
		List<Cause> result = new ArrayList<>(run.subList(0, first));
		result.add(restart.of(stopped));
		return result;
	}

}
