package dev.sm.internal.ownership.planner;

import java.util.Comparator;
import java.util.stream.IntStream;

/**
 * Rounds even shares to whole shards, with as few moves as possible. All shares are first
 * rounded down. The shards that are left over go to the zones, and then to participants
 * within each zone. So the total of a zone is also its share, rounded down or up.
 */
final class Rounding {

	/** The tolerance for rounding errors. */
	static final double EPSILON = 1e-7;

	private final double[] shares;

	private final int[] current;

	private final int[] total;

	private final int[] zone;

	private final int zones;

	private final int[] counts;

	/**
	 * Creates a rounding of the given shares.
	 * @param current the number of the cohort's shards that each participant currently
	 * holds
	 * @param total the number of shards of all cohorts that each participant has so far.
	 * Those with fewer are rounded up first
	 * @param zone the zone of each participant, by number
	 */
	Rounding(double[] shares, int[] current, int[] total, int[] zone, int zones) {
		this.shares = shares;
		this.current = current;
		this.total = total;
		this.zone = zone;
		this.zones = zones;
		this.counts = new int[shares.length];
	}

	static int floor(double share) {
		return (int) Math.floor(share + EPSILON);
	}

	static int ceiling(double share) {
		return (int) Math.ceil(share - EPSILON);
	}

	/** Returns how many shards each participant gets, out of {@code amount}. */
	int[] round(int amount) {
		int left = amount;
		for (int i = 0; i < this.counts.length; i++) {
			this.counts[i] = floor(this.shares[i]);
			left -= this.counts[i];
		}
		if (left > 0) {
			giveExtra(extraByZone(left));
		}
		return this.counts;
	}

	/**
	 * Distributes the leftover shards over the zones. Each zone first gets enough to
	 * reach its share rounded down. Then zones are rounded up, beginning with those where
	 * that saves a move.
	 */
	private int[] extraByZone(int rest) {
		double[] share = new double[this.zones];
		int[] floors = new int[this.zones];
		int[] savesMove = new int[this.zones];
		int[] canRoundUp = new int[this.zones];
		for (int i = 0; i < this.counts.length; i++) {
			int z = this.zone[i];
			share[z] += this.shares[i];
			floors[z] += this.counts[i];
			if (canRoundUp(i)) {
				canRoundUp[z]++;
				if (this.current[i] > this.counts[i]) {
					savesMove[z]++;
				}
			}
		}
		int[] extra = new int[this.zones];
		for (int z = 0; z < this.zones; z++) {
			extra[z] = Math.min(canRoundUp[z], Math.max(0, floor(share[z]) - floors[z]));
			rest -= extra[z];
		}
		int[] order = sortedIndexes(this.zones,
				Comparator.<Integer>comparingInt((z) -> (savesMove[z] > extra[z]) ? 0 : 1)
					.thenComparingDouble((z) -> -fraction(share[z]))
					.thenComparingInt((z) -> z));
		for (int z : order) {
			if (rest > 0 && extra[z] < canRoundUp[z] && ceiling(share[z]) > floor(share[z])) {
				extra[z]++;
				rest--;
			}
		}
		for (int z = 0; z < this.zones && rest > 0; z++) {
			int more = Math.min(rest, canRoundUp[z] - extra[z]);
			extra[z] += more;
			rest -= more;
		}
		return extra;
	}

	/**
	 * Gives each zone's leftover shards to its participants. Those that already own more
	 * than their count come first, because that saves a move.
	 */
	private void giveExtra(int[] extra) {
		int[] order = sortedIndexes(this.counts.length,
				Comparator.<Integer>comparingInt((i) -> (this.current[i] > this.counts[i]) ? 0 : 1)
					.thenComparingInt((i) -> this.total[i] + this.counts[i])
					.thenComparingDouble((i) -> -fraction(this.shares[i]))
					.thenComparingInt((i) -> i));
		for (int i : order) {
			if (canRoundUp(i) && extra[this.zone[i]] > 0) {
				this.counts[i]++;
				extra[this.zone[i]]--;
			}
		}
	}

	private boolean canRoundUp(int i) {
		return ceiling(this.shares[i]) > floor(this.shares[i]);
	}

	private static double fraction(double share) {
		return share - floor(share);
	}

	private static int[] sortedIndexes(int size, Comparator<Integer> comparator) {
		return IntStream.range(0, size).boxed().sorted(comparator).mapToInt(Integer::intValue).toArray();
	}

}
