package dev.sm.internal.ownership.planner;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Computes even shares by water filling. Think of each participant as a vessel that is as
 * wide as its weight, and already holds some load. The amount is poured in so that it
 * raises the lowest levels first, and a vessel that is full gets no more.
 */
final class EvenShares {

	private EvenShares() {
	}

	/**
	 * Distributes an amount.
	 * @param weight the weight of each participant, more than 0
	 * @param base the load that each already has
	 * @param room the maximum that each may get
	 * @return the share of each; the sum is the amount, or the total room if that is less
	 */
	static double[] of(double amount, double[] weight, double[] base, double[] room) {
		double level = level(amount, weight, base, room);
		double[] shares = new double[weight.length];
		for (int i = 0; i < shares.length; i++) {
			shares[i] = Math.min(room[i], Math.max(0, level * weight[i] - base[i]));
		}
		return shares;
	}

	/** Returns the load per weight at which the whole amount has been distributed. */
	private static double level(double amount, double[] weight, double[] base, double[] room) {
		List<Edge> edges = new ArrayList<>();
		for (int i = 0; i < weight.length; i++) {
			edges.add(new Edge(base[i] / weight[i], weight[i]));
			if (room[i] != Double.POSITIVE_INFINITY) {
				edges.add(new Edge((base[i] + room[i]) / weight[i], -weight[i]));
			}
		}
		edges.sort(Comparator.comparingDouble(Edge::level).thenComparingDouble((edge) -> -edge.slope()));
		double level = 0;
		double slope = 0;
		double left = amount;
		int opened = 0;
		for (Edge edge : edges) {
			double step = slope * (edge.level - level);
			if (opened > 0 && step >= left) {
				return level + left / slope;
			}
			left -= (opened > 0) ? step : 0;
			level = edge.level;
			slope += edge.slope;
			opened += (edge.slope > 0) ? 1 : -1;
		}
		return (opened > 0) ? level + left / slope : Double.MAX_VALUE;
	}

	/**
	 * A level at which a participant starts to fill, or is full.
	 *
	 * @param slope the participant's weight where it starts, and its negative where it is
	 * full
	 */
	private record Edge(double level, double slope) {
	}

}
