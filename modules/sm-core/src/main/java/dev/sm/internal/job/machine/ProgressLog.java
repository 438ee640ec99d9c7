package dev.sm.internal.job.machine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.internal.job.machine.Progress.Version;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This instance's copy of the progress of all jobs of a service, which the coordination
 * store keeps as a log. Each key is an immutable segment with one {@link Progress} on
 * each line. Any instance may append segments, or compact several into fewer.
 * <p>
 * An append needs no compare-and-set. If a previous owner's write arrives late, it is
 * still true, and loses against the next owner's lines with their higher epoch.
 */
final class ProgressLog {

	/**
	 * No more lines are added to a transaction of this size, so that every kind of store
	 * accepts it.
	 */
	static final int TRANSACTION_BYTES = 192 * 1024;

	private static final int SEGMENT_BYTES = 64 * 1024;

	/**
	 * Compaction begins when this many segments are less than half full of live lines.
	 */
	private static final int MIN_SEGMENTS_TO_COMPACT = 16;

	/**
	 * Keeps a rewrite within the limit on a transaction's operations: each segment needs
	 * a compare and a delete.
	 */
	private static final int MAX_SEGMENTS_PER_REWRITE = 25;

	private static final String FORMAT = "progress 1";

	private static final Comparator<Version> VERSION_ORDER = Comparator.comparingLong(Version::epoch)
		.thenComparingLong(Version::sequence);

	private static final Logger logger = LoggerFactory.getLogger(ProgressLog.class);

	private final String ownPrefix;

	private final Map<String, Segment> segments = new LinkedHashMap<>();

	private final Map<JobKey, Line> latest = new HashMap<>();

	private long segmentsWritten;

	/**
	 * Creates an empty copy of the log.
	 * @param processId a name that no other process ever has, which makes the keys of
	 * this instance's segments unique
	 */
	ProgressLog(String root, String processId) {
		this.ownPrefix = root + "/log/" + processId + "-";
	}

	/**
	 * Replaces the copy with the segments that the store has now.
	 * @return whether a segment has been deleted since the last update
	 */
	boolean update(List<Entry> entries) {
		Set<String> present = entries.stream().map(Entry::key).collect(Collectors.toSet());
		boolean gone = this.segments.keySet().retainAll(present);
		if (gone) {
			this.latest.clear();
			this.segments.values().forEach(this::indexLines);
		}
		for (Entry entry : entries) {
			if (!this.segments.containsKey(entry.key())) {
				Segment segment = read(entry);
				this.segments.put(entry.key(), segment);
				indexLines(segment);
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
				segment.lines.add(new Line(Progress.decode(lines[i]), lines[i], segment));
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

	private void indexLines(Segment segment) {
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

	/**
	 * Returns the line for new progress. It keeps the fields that a later release has
	 * appended to the line that it replaces.
	 */
	String encode(Progress progress) {
		// Guarantee U2: during a rolling update, this release must not erase the fields
		// that the next release has stored.
		Line replaced = this.latest.get(progress.key());
		return progress.encode() + ((replaced != null) ? Progress.unknownFields(replaced.text()) : "");
	}

	Collection<Progress> all() {
		return this.latest.values().stream().map(Line::progress).toList();
	}

	int size() {
		return this.latest.size();
	}

	/**
	 * Adds new segments with these lines to a transaction. Without lines it adds an empty
	 * segment, so that the transaction still gets a revision.
	 */
	Transaction.Builder append(Transaction.Builder transaction, List<String> lines) {
		StringBuilder segment = new StringBuilder(FORMAT);
		for (String line : lines) {
			if (segment.length() + line.length() >= SEGMENT_BYTES) {
				transaction.put(nextSegmentKey(), segment.toString());
				segment.setLength(FORMAT.length());
			}
			segment.append('\n').append(line);
		}
		return transaction.put(nextSegmentKey(), segment.toString());
	}

	private String nextSegmentKey() {
		this.segmentsWritten++;
		return this.ownPrefix + this.segmentsWritten;
	}

	/**
	 * Builds a transaction that merges the segments whose lines are mostly outdated.
	 * @return the transaction, or {@code null} if there are too few such segments
	 */
	@Nullable Transaction buildCompaction() {
		List<Segment> sparse = this.segments.values()
			.stream()
			.filter((segment) -> segment.readable && segment.liveBytes < SEGMENT_BYTES / 2)
			.sorted(Comparator.comparingInt((segment) -> segment.liveBytes))
			.toList();
		return (sparse.size() >= MIN_SEGMENTS_TO_COMPACT) ? buildRewrite(sparse, Set.of()) : null;
	}

	/**
	 * Builds a transaction that deletes the progress with these keys, from as many
	 * segments as fit. It takes the oldest segments first. Otherwise deleting the latest
	 * version would bring an outdated one back.
	 * @return the transaction, or {@code null} if no segment has such progress
	 */
	@Nullable Transaction buildRemoval(Set<JobKey> keys) {
		List<Segment> affected = keys.isEmpty() ? List.of() : this.segments.values()
			.stream()
			.filter((segment) -> segment.lines.stream().anyMatch((line) -> keys.contains(line.progress().key())))
			.sorted(Comparator.comparingLong((segment) -> segment.revision))
			.toList();
		return affected.isEmpty() ? null : buildRewrite(affected, keys);
	}

	private Transaction buildRewrite(List<Segment> segments, Set<JobKey> removed) {
		Transaction.Builder transaction = Transaction.builder();
		List<String> kept = new ArrayList<>();
		int bytes = 0;
		for (int i = 0; i < Math.min(segments.size(), MAX_SEGMENTS_PER_REWRITE) && bytes < TRANSACTION_BYTES; i++) {
			Segment segment = segments.get(i);
			transaction.ifUnchanged(segment.key, segment.revision).delete(segment.key);
			for (Line line : segment.lines) {
				JobKey key = line.progress().key();
				if (line.equals(this.latest.get(key)) && !removed.contains(key)) {
					kept.add(line.text());
					bytes += line.bytes();
				}
			}
		}
		return (kept.isEmpty() ? transaction : append(transaction, kept)).build();
	}

	private static final class Segment {

		private final String key;

		private final long revision;

		/**
		 * False if the segment has an unknown format, perhaps from a later version of sm.
		 * It is then never compacted or deleted.
		 */
		private final boolean readable;

		private final List<Line> lines = new ArrayList<>();

		/** The size of this segment's lines that no newer version has replaced. */
		private int liveBytes;

		private Segment(String key, long revision, boolean readable) {
			this.key = key;
			this.revision = revision;
			this.readable = readable;
		}

	}

	private record Line(Progress progress, String text, Segment segment) {

		int bytes() {
			return this.text.length() + 1;
		}

		/**
		 * Whether this line is newer than another for the same job and shard. Between two
		 * copies of one version, the later segment wins. All instances must agree on
		 * that, or each could delete the copy that the other keeps.
		 */
		boolean replaces(Line other) {
			int order = VERSION_ORDER.compare(this.progress.version(), other.progress.version());
			return (order != 0) ? order > 0 : this.segment.revision > other.segment.revision;
		}

	}

}
