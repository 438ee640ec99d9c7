package dev.sm.internal.job.machine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The progress of all jobs of a service, as a log in the coordination store. Each key is
 * a segment with one {@link Progress} a line, and never changes. Any instance appends
 * segments, and any instance replaces some by a shorter one.
 * <p>
 * An append needs no condition: what a former owner writes late is true, and yields to
 * the higher epoch of the next owner.
 */
final class ProgressLog {

	/** The size of the lines at which a transaction is full; all stores take it. */
	static final int TRANSACTION_BYTES = 192 * 1024;

	private static final int SEGMENT_BYTES = 64 * 1024;

	/** How many segments must be less than half full before they are merged. */
	private static final int MIN_MERGED = 16;

	/** Each takes a compare and a delete in the transaction. */
	private static final int MAX_MERGED = 25;

	private static final String FORMAT = "progress 1";

	private static final Logger logger = LoggerFactory.getLogger(ProgressLog.class);

	private final String ownPrefix;

	private final Map<String, Segment> segments = new LinkedHashMap<>();

	private final Map<JobKey, Line> latest = new HashMap<>();

	private long written;

	/**
	 * Creates a log that knows no segment yet.
	 * @param author a name that no other process ever has
	 */
	ProgressLog(String root, String author) {
		this.ownPrefix = root + "/log/" + author + "-";
	}

	/**
	 * Takes all segments that the store has.
	 * @return whether any is gone
	 */
	boolean update(List<Entry> entries) {
		Set<String> present = new HashSet<>(2 * entries.size());
		entries.forEach((entry) -> present.add(entry.key()));
		boolean gone = this.segments.keySet().retainAll(present);
		if (gone) {
			this.latest.clear();
			this.segments.values().forEach(this::merge);
		}
		for (Entry entry : entries) {
			if (!this.segments.containsKey(entry.key())) {
				Segment segment = read(entry);
				this.segments.put(entry.key(), segment);
				merge(segment);
			}
		}
		return gone;
	}

	private static Segment read(Entry entry) {
		String[] lines = entry.value().split("\n", -1);
		Segment segment = new Segment(entry.key(), entry.revision(), lines[0].equals(FORMAT));
		String problem = segment.readable ? null : "it does not begin with '" + FORMAT + "'";
		for (int i = 1; segment.readable && i < lines.length; i++) {
			try {
				segment.lines.add(new Line(Progress.decode(lines[i]), lines[i].length() + 1, segment));
			}
			catch (IllegalArgumentException ex) {
				problem = ex.getMessage();
			}
		}
		if (problem != null) {
			logger.warn("The progress of jobs in the key '{}' is damaged, so runs may be repeated: {}", entry.key(),
					problem);
		}
		return segment;
	}

	private void merge(Segment segment) {
		segment.liveBytes = 0;
		for (Line line : segment.lines) {
			Line known = this.latest.get(line.progress().key());
			if (known == null || line.replaces(known)) {
				this.latest.put(line.progress().key(), line);
				segment.liveBytes += line.bytes();
				if (known != null) {
					known.segment().liveBytes -= known.bytes();
				}
			}
		}
	}

	@Nullable Progress get(JobKey key) {
		Line line = this.latest.get(key);
		return (line != null) ? line.progress() : null;
	}

	Collection<Progress> all() {
		return this.latest.values().stream().map(Line::progress).toList();
	}

	int size() {
		return this.latest.size();
	}

	/** Adds segments with these lines to a transaction, at least one. */
	Transaction.Builder append(Transaction.Builder transaction, List<String> lines) {
		StringBuilder segment = new StringBuilder(FORMAT);
		for (String line : lines) {
			if (segment.length() + line.length() >= SEGMENT_BYTES) {
				transaction.put(this.ownPrefix + ++this.written, segment.toString());
				segment.setLength(FORMAT.length());
			}
			segment.append('\n').append(line);
		}
		return transaction.put(this.ownPrefix + ++this.written, segment.toString());
	}

	/**
	 * Merges the segments that are mostly outdated or empty.
	 * @return the transaction, or {@code null} if there are only a few
	 */
	@Nullable Transaction compact() {
		List<Segment> sparse = this.segments.values()
			.stream()
			.filter((segment) -> segment.readable && segment.liveBytes < SEGMENT_BYTES / 2)
			.sorted(Comparator.comparingInt((segment) -> segment.liveBytes))
			.toList();
		return (sparse.size() >= MIN_MERGED) ? rewrite(sparse, Set.of()) : null;
	}

	/**
	 * Removes progress from some of the segments that have it, the oldest first, so that
	 * no outdated version shows again.
	 * @return the transaction, or {@code null} if no segment has any
	 */
	@Nullable Transaction remove(Set<JobKey> keys) {
		List<Segment> affected = keys.isEmpty() ? List.of() : this.segments.values()
			.stream()
			.filter((segment) -> segment.lines.stream().anyMatch((line) -> keys.contains(line.progress().key())))
			.sorted(Comparator.comparingLong((segment) -> segment.revision))
			.toList();
		return affected.isEmpty() ? null : rewrite(affected, keys);
	}

	private Transaction rewrite(List<Segment> segments, Set<JobKey> removed) {
		Transaction.Builder transaction = Transaction.builder();
		List<String> kept = new ArrayList<>();
		int bytes = 0;
		for (int i = 0; i < Math.min(segments.size(), MAX_MERGED) && bytes < TRANSACTION_BYTES; i++) {
			Segment segment = segments.get(i);
			transaction.ifUnchanged(segment.key, segment.revision).delete(segment.key);
			for (Line line : segment.lines) {
				JobKey key = line.progress().key();
				if (line.equals(this.latest.get(key)) && !removed.contains(key)) {
					kept.add(line.progress().encode());
					bytes += line.bytes();
				}
			}
		}
		return (kept.isEmpty() ? transaction : append(transaction, kept)).build();
	}

	private static final class Segment {

		private final String key;

		private final long revision;

		/** False for another format, whose segments are left alone. */
		private final boolean readable;

		private final List<Line> lines = new ArrayList<>();

		/** The size of the lines that no other replaces. */
		private int liveBytes;

		private Segment(String key, long revision, boolean readable) {
			this.key = key;
			this.revision = revision;
			this.readable = readable;
		}

	}

	private record Line(Progress progress, int bytes, Segment segment) {

		/**
		 * All instances must agree between two copies of one version. Otherwise each
		 * could delete the copy that the other keeps.
		 */
		boolean replaces(Line other) {
			int order = this.progress.compareVersion(other.progress);
			return (order != 0) ? order > 0 : this.segment.revision > other.segment.revision;
		}

	}

}
