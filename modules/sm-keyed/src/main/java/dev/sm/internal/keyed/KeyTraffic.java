package dev.sm.internal.keyed;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.sm.internal.ownership.CurrentShard;
import org.jspecify.annotations.Nullable;

/**
 * Counts this instance's keyed calls and deliveries of the last minute, to find the
 * busiest keys. A call is counted when it ends, by its caller, because the owner never
 * sees one that queues and is refused. So only the reports of all instances together
 * describe a key. Times are milliseconds, and points in time are on the monotonic clock.
 * Thread-safe.
 * <p>
 * Memory is bounded by the algorithm of Misra and Gries ("Finding repeated elements",
 * Science of Computer Programming 2, 1982), with new tables every five seconds. A key's
 * count is never too high, and too low by at most 1/256 of all that was counted.
 */
public final class KeyTraffic {

	private static final int MAX_KEY_LENGTH = 1024;

	private static final int KEYS_PER_TABLE = 256;

	private static final long SLICE_MILLIS = 5_000;

	private static final long WINDOW_MILLIS = 60_000;

	private static final long SLOW_MILLIS = 1_000;

	/** The slices of the window, by their start times. */
	private final TreeMap<Long, Slice> slicesByStartMonotonicMillis = new TreeMap<>();

	private final LongSupplier nanoTime;

	public KeyTraffic(LongSupplier nanoTime) {
		this.nanoTime = nanoTime;
	}

	/**
	 * Counts a call that has ended.
	 * @param begun whether its method has, or may have, begun
	 * @param refused whether it was not executed, or got no answer
	 */
	public void recordCall(Id key, String method, double waitMillis, double runMillis, boolean begun, boolean refused) {
		double millis = waitMillis + runMillis;
		int slowCalls = (millis >= SLOW_MILLIS) ? 1 : 0;
		int refusedCalls = refused ? 1 : 0;
		int begunCalls = begun ? 1 : 0;
		double waitUntilBegunMillis = begun ? waitMillis : 0;
		CallTotals call = new CallTotals(1, slowCalls, refusedCalls, (long) millis);
		add(new Usage(key, method, runMillis, 1, nowMonotonicMillis(), begunCalls, waitUntilBegunMillis, runMillis,
				call));
	}

	/** Counts a message or timer whose listener has returned or thrown. */
	public void recordDelivery(CurrentShard.Key key, String inbox, double waitMillis, double runMillis) {
		add(new Usage(Id.of(key, false), inbox, runMillis, 1, nowMonotonicMillis(), 1, waitMillis, runMillis,
				CallTotals.NONE));
	}

	private long nowMonotonicMillis() {
		return this.nanoTime.getAsLong() / 1_000_000;
	}

	private synchronized void add(Usage one) {
		long nowMonotonicMillis = one.timeSum();
		if (this.slicesByStartMonotonicMillis.isEmpty()
				|| nowMonotonicMillis - this.slicesByStartMonotonicMillis.lastKey() >= SLICE_MILLIS) {
			this.slicesByStartMonotonicMillis.headMap(nowMonotonicMillis - WINDOW_MILLIS).clear();
			this.slicesByStartMonotonicMillis.put(nowMonotonicMillis, new Slice());
		}
		this.slicesByStartMonotonicMillis.lastEntry().getValue().add(one);
	}

	/**
	 * Returns what this instance has counted. A report has more keys than a summary,
	 * because a key may be among the busiest of the cluster without being among the
	 * busiest of any one instance.
	 */
	public Report report() {
		long nowMonotonicMillis = nowMonotonicMillis();
		Stream.Builder<Usage> keys = Stream.builder();
		CallTotals calls = CallTotals.NONE;
		synchronized (this) {
			for (Slice slice : this.slicesByStartMonotonicMillis.tailMap(nowMonotonicMillis - WINDOW_MILLIS).values()) {
				slice.ordinary.values().forEach((counter) -> keys.add(counter.usage));
				slice.troubled.values().forEach((counter) -> keys.add(counter.usage));
				calls = calls.plus(slice.calls);
			}
		}
		return new Report(busiest(keys.build().map((usage) -> usage.relativeTo(nowMonotonicMillis)), 100), calls);
	}

	/** Merges the reports of all instances. */
	public static Summary summarize(List<Report> reports) {
		List<Usage> keys = busiest(reports.stream().flatMap((report) -> report.keys().stream()), 20);
		return new Summary(keys.stream().map(Usage::toBusyKey).toList(),
				reports.stream().map(Report::calls).reduce(CallTotals.NONE, CallTotals::plus));
	}

	/**
	 * Adds up the parts of each key, and returns at most {@code limit} keys, the highest
	 * rate first. The three busiest are always included, because they may be what slows
	 * down the others. For the remaining places, keys with slow or refused calls are
	 * preferred.
	 */
	private static List<Usage> busiest(Stream<Usage> parts, int limit) {
		Map<Id, Usage> keys = new HashMap<>();
		parts.forEach((part) -> keys.merge(part.id(), part, Usage::plus));
		Comparator<Usage> byRate = Comparator.comparingDouble(Usage::rate).reversed();
		List<Usage> all = keys.values().stream().sorted(byRate).toList();
		Stream<Usage> others = all.stream().skip(3).sorted(Comparator.comparingLong(Usage::slowOrRefused).reversed());
		return Stream.concat(all.stream().limit(3), others).limit(limit).sorted(byRate).toList();
	}

	/** What one instance has counted. It travels as JSON. */
	public record Report(List<Usage> keys, CallTotals calls) {
	}

	/** The last minute of all instances. */
	public record Summary(List<BusyKey> busiest, CallTotals calls) {
	}

	/**
	 * One of the busiest keys.
	 *
	 * @param truncated whether {@code key} is only the beginning of the key
	 * @param isShardId whether {@code key} is the id of a shard
	 * @param rate calls and deliveries per second
	 * @param waitMillis the mean time until the method or listener began, plus its
	 * {@link LockWait}
	 * @param runMillis the mean of the remaining time. For a call, that includes the
	 * round trip to the owner
	 * @param target the method or inbox that has had most of the key's running time. If
	 * none has had more than half, it may be any of them
	 */
	public record BusyKey(String service, String key, boolean truncated, @JsonIgnore boolean isShardId, double rate,
			double waitMillis, double runMillis, long slow, long refused, String target) {
	}

	/** Counts of calls. One that times out is both slow and refused. */
	public record CallTotals(long total, long slow, long refused, long maxMillis) {

		static final CallTotals NONE = new CallTotals(0, 0, 0, 0);

		CallTotals plus(CallTotals other) {
			return new CallTotals(this.total + other.total, this.slow + other.slow, this.refused + other.refused,
					Math.max(this.maxMillis, other.maxMillis));
		}

	}

	/**
	 * A key, cut to a bounded length.
	 *
	 * @param hash the hash of the whole key, which keeps long keys with the same
	 * beginning apart
	 * @param shardId whether the key is the id of a shard; {@code null} from a release
	 * that lacks this component
	 */
	public record Id(String service, String key, boolean truncated, int hash, @Nullable Boolean shardId) {

		public Id {
			shardId = Boolean.TRUE.equals(shardId);
		}

		public static Id of(CurrentShard.Key whole, boolean shardId) {
			String key = whole.text();
			// Do not cut in the middle of a surrogate pair.
			int end = (key.length() > MAX_KEY_LENGTH) ? key.offsetByCodePoints(MAX_KEY_LENGTH + 1, -1) : key.length();
			return new Id(whole.service(), key.substring(0, end), end < key.length(), key.hashCode(), shardId);
		}

	}

	/**
	 * Sums over some calls and deliveries of one key.
	 *
	 * @param votes the lead of the target in the majority vote of Boyer and Moore. Each
	 * millisecond of running is a vote, so that many quick calls cannot hide a slow
	 * listener
	 * @param timeSum the sum of the times at which they ended, in milliseconds of the
	 * monotonic clock. In a report, time 0 is when it was made, so that instances need no
	 * common clock
	 * @param begun how many have reached their method or listener. The next two sums
	 * include only those, because many quick rejections would otherwise make a slow key
	 * look fast
	 * @param waitSum the total waiting time, in milliseconds
	 * @param runSum the total running time, in milliseconds
	 */
	public record Usage(Id id, String target, double votes, long count, long timeSum, long begun, double waitSum,
			double runSum, CallTotals calls) {

		Usage plus(Usage next) {
			double lead = this.target.equals(next.target) ? this.votes + next.votes : this.votes - next.votes;
			return new Usage(this.id, (lead > 0) ? this.target : next.target, Math.abs(lead), this.count + next.count,
					this.timeSum + next.timeSum, this.begun + next.begun, this.waitSum + next.waitSum,
					this.runSum + next.runSum, this.calls.plus(next.calls));
		}

		/** Returns the same sums, with the end times measured from the given time. */
		Usage relativeTo(long nowMonotonicMillis) {
			return plus(
					new Usage(this.id, this.target, 0, 0, -nowMonotonicMillis * this.count, 0, 0, 0, CallTotals.NONE));
		}

		long slowOrRefused() {
			return this.calls.slow() + this.calls.refused();
		}

		/**
		 * Divides the count by how long the traffic has lasted, which for even traffic is
		 * twice its mean age. A division by the whole minute would show a sixth of a
		 * burst that began ten seconds ago. The lower bound keeps a call or two that have
		 * only just ended from looking like a burst.
		 */
		double rate() {
			double lastedMillis = Math.max(-2.0 * this.timeSum, WINDOW_MILLIS) / this.count;
			return 1000.0 * this.count / Math.min(lastedMillis, WINDOW_MILLIS);
		}

		BusyKey toBusyKey() {
			long runs = Math.max(1, this.begun);
			return new BusyKey(this.id.service(), this.id.key(), this.id.truncated(),
					Boolean.TRUE.equals(this.id.shardId()), rate(), this.waitSum / runs, this.runSum / runs,
					this.calls.slow(), this.calls.refused(), this.target);
		}

	}

	/** Five seconds of traffic. */
	private static final class Slice {

		private final Map<Id, Counter> ordinary = new HashMap<>();

		/**
		 * Slow and refused calls have their own table, so that many fast calls cannot
		 * evict them.
		 */
		private final Map<Id, Counter> troubled = new HashMap<>();

		private CallTotals calls = CallTotals.NONE;

		void add(Usage one) {
			this.calls = this.calls.plus(one.calls());
			Map<Id, Counter> table = (one.slowOrRefused() > 0) ? this.troubled : this.ordinary;
			if (table.size() == KEYS_PER_TABLE && !table.containsKey(one.id())) {
				table.values().removeIf((counter) -> {
					counter.decrements++;
					return counter.decrements == counter.usage.count();
				});
			}
			Counter counter = table.get(one.id());
			if (counter != null) {
				counter.usage = counter.usage.plus(one);
			}
			else if (table.size() < KEYS_PER_TABLE) {
				table.put(one.id(), new Counter(one));
			}
		}

	}

	/** A key's entry in a table. It is evicted when its decrements reach its count. */
	private static final class Counter {

		private Usage usage;

		/** How often another key has found the table full. */
		private long decrements;

		Counter(Usage usage) {
			this.usage = usage;
		}

	}

}
