package dev.sm.internal.ownership.document;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;

import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.Offer.Stage;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.planner.Participant;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * Document {@code participants/{id}}: announces a running participant. The key is bound
 * to the participant's session, and disappears with it.
 *
 * @param draining whether the participant is shutting down
 * @param seenEpoch the highest epoch that it has seen. This lets the controller detect a
 * store that was cleared or restored
 * @param count the number of fixed shards that it is configured with, or {@code null} if
 * the registration cannot be read
 * @param prepares whether it has something to do before it gets a shard
 * @param offered the shards that exist because it offers to own them
 * @param cannotReach the sessions of the instances that it cannot call
 * @param unreachable whether it gives up its shards, because most others cannot call it
 */
public record Registration(String sessionId, @Nullable String address, String zone, double weight,
		@Nullable Integer maxShards, Set<String> tags, boolean draining, long seenEpoch, @Nullable Integer count,
		boolean prepares, Offer offered, Set<String> cannotReach, boolean unreachable, Release release) {

	private static final String RELEASE = "release";

	private static final String OFFERS = "offers";

	private static final String LAST_RESORT = "last-resort";

	private static final String STARTING = "starting";

	private static final String PREPARES = "prepares";

	private static final String SEEN_EPOCH = "seen-epoch";

	private static final String COUNT = "count";

	private static final String CANNOT_REACH = "cannot-reach";

	private static final String UNREACHABLE = "unreachable";

	/**
	 * Stands for the session of an unreadable registration whose key is bound to none.
	 */
	public static final String UNKNOWN = "";

	public static Registration of(OwnershipSettings settings, String sessionId, boolean draining, long seenEpoch,
			int count, boolean prepares, Offer offered, Set<String> cannotReach, boolean unreachable) {
		// Offered shards are single jobs. Users do not count those as shards, and a job
		// beyond max-shards would never run. So only a limit of 0 applies to them.
		boolean unlimited = !offered.shards().isEmpty() && !Objects.equals(settings.maxShards(), 0);
		Integer maxShards = unlimited ? null : settings.maxShards();
		return new Registration(sessionId, (settings.address() != null) ? settings.address().toString() : null,
				settings.zone(), settings.weight(), maxShards, settings.tags(), draining, seenEpoch, count, prepares,
				offered, cannotReach, unreachable, Release.OWN);
	}

	/**
	 * Creates a registration for one that cannot be read: the participant is alive, but
	 * gets no shards.
	 */
	public static Registration unreadable(String sessionId) {
		return new Registration(sessionId, null, "", 0, null, Set.of(), true, 0, null, true, Offer.NONE, Set.of(),
				false, Release.UNKNOWN);
	}

	/**
	 * Returns this participant as the planner sees it.
	 * @param drained whether it should give up its shards even if it is running normally
	 */
	public Participant participant(String id, boolean drained) {
		return new Participant(id, this.zone, this.weight, this.maxShards, this.tags,
				this.draining || this.unreachable || drained);
	}

	public String encode() {
		List<Object> fields = new ArrayList<>(
				List.of(TabSeparatedFormat.VERSION, this.sessionId, TabSeparatedFormat.optional(this.address),
						this.zone, this.weight, TabSeparatedFormat.optional(this.maxShards), this.draining));
		fields.addAll(this.tags);
		StringJoiner lines = new StringJoiner("\n");
		lines.add(TabSeparatedFormat.line(fields.toArray()));
		lines.add(TabSeparatedFormat.line(SEEN_EPOCH, this.seenEpoch));
		lines.add(TabSeparatedFormat.line(RELEASE, this.release.version(), this.release.protocol()));
		if (this.count != null) {
			lines.add(TabSeparatedFormat.line(COUNT, this.count));
		}
		if (!this.prepares) {
			lines.add(TabSeparatedFormat.line(PREPARES, false));
		}
		if (this.offered.stage() != Stage.READY) {
			lines.add(TabSeparatedFormat.line(STARTING, this.offered.stage()));
		}
		if (this.unreachable) {
			lines.add(UNREACHABLE);
		}
		this.cannotReach.forEach((id) -> lines.add(TabSeparatedFormat.line(CANNOT_REACH, id)));
		for (String id : this.offered.shards()) {
			lines.add(TabSeparatedFormat.line(OFFERS, id));
			if (this.offered.lastResort().contains(id)) {
				lines.add(TabSeparatedFormat.line(LAST_RESORT, id));
			}
		}
		return lines.toString();
	}

	public static Registration decode(String text) {
		return DocumentCodec.read(text, Registration::read);
	}

	private static Registration read(List<List<String>> lines) {
		long seenEpoch = 0;
		Integer count = null;
		boolean prepares = true;
		Stage stage = Stage.READY;
		Set<String> offered = new TreeSet<>();
		Set<String> lastResort = new TreeSet<>();
		Set<String> cannotReach = new TreeSet<>();
		boolean unreachable = false;
		Release release = Release.UNKNOWN;
		for (List<String> line : lines.subList(1, lines.size())) {
			switch (line.get(0)) {
				case SEEN_EPOCH -> seenEpoch = DocumentCodec.checkEpoch(Long.parseLong(line.get(1)));
				case COUNT -> count = Integer.valueOf(line.get(1));
				case PREPARES -> prepares = !line.get(1).equals("false");
				case STARTING -> stage = Stage.valueOf(line.get(1));
				case OFFERS -> offered.add(ShardSpec.of(line.get(1)).id());
				case LAST_RESORT -> lastResort.add(line.get(1));
				case CANNOT_REACH -> cannotReach.add(line.get(1));
				case UNREACHABLE -> unreachable = true;
				case RELEASE -> release = new Release(line.get(1), Integer.parseInt(line.get(2)));
				default -> {
					// Guarantee U2: skip lines that a later release has added, or
					// instances of that release would look unreadable during a rolling
					// update. New fields cannot go into the first line, where they would
					// be read as tags.
				}
			}
		}
		List<String> fields = lines.get(0);
		String maxShards = TabSeparatedFormat.readOptional(fields.get(5));
		Registration read = new Registration(fields.get(1), TabSeparatedFormat.readOptional(fields.get(2)),
				fields.get(3), Double.parseDouble(fields.get(4)),
				(maxShards != null) ? Integer.valueOf(maxShards) : null,
				new TreeSet<>(fields.subList(7, fields.size())), Boolean.parseBoolean(fields.get(6)), seenEpoch, count,
				prepares, new Offer(offered, lastResort, stage), cannotReach, unreachable, release);
		// This checks the ranges of weight and limit, which would otherwise fail a plan.
		read.participant("-", false);
		return read;
	}

}
