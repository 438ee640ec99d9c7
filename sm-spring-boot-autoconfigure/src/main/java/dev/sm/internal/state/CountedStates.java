package dev.sm.internal.state;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.ownership.CountedShard;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * State store that keeps the states of fixed shards apart each time their number changes.
 * So a shard never gets the state of other keys, and replaces none that others still
 * need. It records the numbers itself, because it may outlive the coordination store.
 * Thread-safe.
 */
final class CountedStates implements StateStore {

	private final StateStore store;

	CountedStates(StateStore store) {
		this.store = store;
	}

	@Override
	public void put(Shard shard, InputStream state) throws IOException {
		Shard place = place(shard);
		if (place == null && shard instanceof CountedShard counted) {
			begin(counted);
			place = place(shard);
		}
		if (place == null) {
			throw new IOException("shard '" + shard.id() + "' is from an earlier number of shards");
		}
		this.store.put(place, state);
	}

	@Override
	public @Nullable InputStream get(Shard shard) throws IOException {
		Shard place = place(shard);
		return (place != null) ? this.store.get(place) : null;
	}

	/** The number of shards of the latest states of a service, or 0 if there are none. */
	int count(String service) throws IOException {
		List<Period> periods = periods(service);
		return periods.isEmpty() ? 0 : periods.get(periods.size() - 1).count();
	}

	/** The number of shards of the states before those of a shard, or 0. */
	int formerCount(CountedShard shard) throws IOException {
		List<Period> periods = periods(shard.service());
		int index = index(shard, periods);
		return (index > 0) ? periods.get(index - 1).count() : 0;
	}

	/** Returns {@code null} if no state was ever saved under the shard's number. */
	private @Nullable Shard place(Shard shard) throws IOException {
		if (!(shard instanceof CountedShard counted) || counted.count() == 0) {
			return shard;
		}
		List<Period> periods = periods(shard.service());
		int index = index(counted, periods);
		if (index < 0 || index == periods.size()) {
			return null;
		}
		return (index == 0) ? shard : place(shard.service() + "#" + index, shard.id(), shard.epoch());
	}

	/**
	 * Finds the period of a shard. All epochs of one are below those of the next.
	 * @return its index, the number of periods if it is a new one, or -1
	 */
	private static int index(CountedShard shard, List<Period> periods) {
		int last = periods.size() - 1;
		if (OtherShard.isFormer(shard)) {
			// the number may have come back since
			while (last >= 0
					&& (periods.get(last).count() != shard.count() || periods.get(last).epoch() > shard.epoch())) {
				last--;
			}
			return last;
		}
		if (last >= 0 && periods.get(last).count() == shard.count()) {
			return last;
		}
		if (last < 0 || shard.epoch() > periods.get(last).epoch()) {
			return last + 1;
		}
		return (last > 0 && periods.get(last - 1).count() == shard.count()) ? last - 1 : -1;
	}

	/** Other instances may write the same period at the same time. */
	private synchronized void begin(CountedShard shard) throws IOException {
		List<Period> periods = periods(shard.service());
		if (index(shard, periods) == periods.size()) {
			try {
				this.store.put(record(shard.service(), periods.size(), shard.epoch()), new ByteArrayInputStream(
						(shard.count() + " " + shard.epoch()).getBytes(StandardCharsets.US_ASCII)));
			}
			catch (IOException ex) {
				if (place(shard) == null) {
					throw ex;
				}
			}
		}
	}

	private List<Period> periods(String service) throws IOException {
		List<Period> periods = new ArrayList<>();
		while (true) {
			try (InputStream source = this.store.get(record(service, periods.size(), 0))) {
				if (source == null) {
					return periods;
				}
				String text = new String(source.readNBytes(64), StandardCharsets.US_ASCII);
				if (!text.matches("\\d{1,6} \\d{1,18}")) {
					throw new IOException("the number of shards of service '" + service
							+ "' is damaged in 'sm.shards.state-store'. Restore the store, or clear it");
				}
				String[] fields = text.split(" ", 2);
				periods.add(new Period(Integer.parseInt(fields[0]), Long.parseLong(fields[1])));
			}
		}
	}

	private static Shard record(String service, int index, long epoch) {
		return place(service + "#counts", Integer.toString(index), epoch);
	}

	private static Shard place(String service, String id, long epoch) {
		return new OtherShard(service, id, epoch, 0, 0, false);
	}

	/**
	 * Time in which a service had one number of fixed shards.
	 *
	 * @param epoch one of the epochs of that time
	 */
	private record Period(int count, long epoch) {

	}

}
