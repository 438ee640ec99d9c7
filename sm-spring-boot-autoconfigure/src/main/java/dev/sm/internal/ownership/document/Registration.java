package dev.sm.internal.ownership.document;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.internal.ownership.HandoffSupport;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.planner.Participant;
import org.jspecify.annotations.Nullable;

/**
 * Document {@code participants/{id}}: the registration of a running participant. It has
 * the session, the highest epoch that the participant has seen (a store that was cleared
 * or restored may not know it), whether the participant can read documents in
 * {@linkplain ChunkHead chunks}, how it hands shards over, and the number of fixed shards
 * that it is configured with.
 */
public record Registration(String incarnation, @Nullable String address, String zone, double weight,
		@Nullable Integer maxShards, Set<String> tags, boolean draining, long seenEpoch, boolean readsChunks,
		@Nullable Integer count, HandoffSupport handoff) {

	private static final String HANDOFF = "handoff";

	private static final String SEEN_EPOCH = "seen-epoch";

	private static final String READS = "reads";

	private static final String COUNT = "count";

	/** The session of a registration that a foreign client has overwritten. */
	public static final String UNKNOWN = "";

	public static Registration of(OwnershipSettings settings, String incarnation, boolean draining, long seenEpoch,
			boolean readsChunks, int count, HandoffSupport handoff) {
		return new Registration(incarnation, (settings.address() != null) ? settings.address().toString() : null,
				settings.zone(), settings.weight(), settings.maxShards(), settings.tags(), draining, seenEpoch,
				readsChunks, count, handoff);
	}

	/**
	 * Creates a registration for one that cannot be read: the participant is alive, but
	 * gets no shards.
	 */
	public static Registration unreadable(String incarnation) {
		return new Registration(incarnation, null, "", 0, null, Set.of(), true, 0, false, null, HandoffSupport.DEFAULT);
	}

	public Participant participant(String id, boolean drained) {
		return new Participant(id, this.zone, this.weight, this.maxShards, this.tags, this.draining || drained);
	}

	/** Where next owners can ask for the state of its shards, or {@code null}. */
	public @Nullable String stateSource() {
		return this.handoff.stateSource();
	}

	public String encode() {
		List<Object> fields = new ArrayList<>(
				List.of(TabSeparatedFormat.VERSION, this.incarnation, TabSeparatedFormat.optional(this.address),
						this.zone, this.weight, TabSeparatedFormat.optional(this.maxShards), this.draining));
		fields.addAll(this.tags);
		return TabSeparatedFormat.line(fields.toArray()) + "\n" + TabSeparatedFormat.line(SEEN_EPOCH, this.seenEpoch)
				+ (this.readsChunks ? "\n" + TabSeparatedFormat.line(READS, ChunkHead.VERSION) : "")
				+ ((this.count != null) ? "\n" + TabSeparatedFormat.line(COUNT, this.count) : "")
				+ (this.handoff.equals(HandoffSupport.DEFAULT) ? "" : "\n" + TabSeparatedFormat.line(HANDOFF,
						this.handoff.prepares(), TabSeparatedFormat.optional(this.handoff.stateSource())));
	}

	public static Registration decode(String text) {
		return DocumentCodec.read(text, (lines) -> {
			List<String> fields = lines.get(0);
			String maxShards = TabSeparatedFormat.present(fields.get(5));
			Registration read = new Registration(fields.get(1), TabSeparatedFormat.present(fields.get(2)),
					fields.get(3), Double.parseDouble(fields.get(4)),
					(maxShards != null) ? Integer.valueOf(maxShards) : null,
					new TreeSet<>(fields.subList(7, fields.size())), Boolean.parseBoolean(fields.get(6)),
					seenEpoch(lines.subList(1, lines.size())), lines.contains(List.of(READS, ChunkHead.VERSION)),
					count(lines.subList(1, lines.size())), handoff(lines));
			read.participant("-", false);
			return read;
		});
	}

	private static HandoffSupport handoff(List<List<String>> lines) {
		for (List<String> line : lines) {
			if (line.get(0).equals(HANDOFF)) {
				return new HandoffSupport(!line.get(1).equals("false"), TabSeparatedFormat.present(line.get(2)));
			}
		}
		return HandoffSupport.DEFAULT;
	}

	private static @Nullable Integer count(List<List<String>> lines) {
		for (List<String> line : lines) {
			if (line.get(0).equals(COUNT)) {
				return Integer.valueOf(line.get(1));
			}
		}
		return null;
	}

	/**
	 * Reads the highest epoch from the further lines. Each line starts with its kind, and
	 * there may be unknown ones.
	 */
	private static long seenEpoch(List<List<String>> lines) {
		for (List<String> line : lines) {
			if (line.get(0).equals(SEEN_EPOCH)) {
				return DocumentCodec.checkEpoch(Long.parseLong(line.get(1)));
			}
		}
		return 0;
	}

}
