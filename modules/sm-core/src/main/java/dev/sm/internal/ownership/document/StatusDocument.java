package dev.sm.internal.ownership.document;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

import dev.sm.coordination.Keys;
import dev.sm.internal.ownership.BusyTime.Sample;

/**
 * Document {@code status/{id}}: a participant's answer to its assignment. The controller
 * learns from it which shards have been prepared or dropped, and their loads.
 *
 * @param docRevision the revision of the assignment document that the participant has
 * acted on. Without it, a shard that is not yet added would look like a dropped one
 * @param held the shards that the participant holds, or on which its handler may still
 * act
 * @param prepared the prepared shards, each with {@code true}
 * @param failing the assigned shards whose handler keeps them from working, with the
 * reason
 */
public record StatusDocument(String sessionId, long docRevision, ShardMap<Held> held, ShardMap<Boolean> prepared,
		ShardMap<String> failing) {

	/** The number of bytes for a stage and an epoch. */
	private static final int BYTES_OF_EPOCH = 21;

	/** No held shard. */
	public static final ShardMap<Held> NONE_HELD = ShardMap.empty(StatusDocument::bytes);

	/** No prepared shard. */
	public static final ShardMap<Boolean> NONE_PREPARED = ShardMap
		.empty((shard, ready) -> TabSeparatedFormat.bytes(shard) + 3);

	/** No failing shard. */
	public static final ShardMap<String> NONE_FAILING = ShardMap
		.empty((shard, reason) -> TabSeparatedFormat.bytes(shard) + TabSeparatedFormat.bytes(reason) + 4);

	public String encode() {
		StringBuilder text = new StringBuilder(firstLine(this.docRevision));
		lines("").forEach((line) -> text.append('\n').append(line));
		return text.toString();
	}

	/**
	 * The first line of a status that reflects this revision of the assignment document.
	 */
	public String firstLine(long docRevision) {
		return TabSeparatedFormat.line(TabSeparatedFormat.VERSION, this.sessionId, docRevision);
	}

	/** The text of one chunk. */
	public String chunk(String name) {
		return ChunkHead.chunk(lines(ShardChunks.bits(name)));
	}

	/** Returns the lines of the shards whose positions start with these bits. */
	private Collection<String> lines(String bits) {
		Map<String, String> lines = new TreeMap<>();
		this.held.part(bits).forEach((entry) -> lines.put(entry.getKey(), line(entry.getKey(), entry.getValue())));
		this.prepared.part(bits)
			.forEach((entry) -> lines.merge(entry.getKey(), TabSeparatedFormat.line("P", entry.getKey()),
					StatusDocument::twoLines));
		this.failing.part(bits)
			.forEach((entry) -> lines.merge(entry.getKey(),
					TabSeparatedFormat.line("Q", entry.getKey(), entry.getValue()), StatusDocument::twoLines));
		return lines.values();
	}

	private static int bytes(String shard, Held held) {
		return TabSeparatedFormat.bytes(shard) + BYTES_OF_EPOCH + Double.toString(held.load()).length()
				+ Keys.bytes(optionalFields(held));
	}

	private static String line(String shard, Held held) {
		return TabSeparatedFormat.line(held.stage().letter, shard, held.epoch(), held.load()) + optionalFields(held);
	}

	private static String optionalFields(Held held) {
		Sample busy = held.busy();
		if (!held.waitsFor().isEmpty()) {
			return "\t" + TabSeparatedFormat.line(busy.load(), busy.noise(), held.waitsFor());
		}
		return busy.equals(Sample.IDLE) ? "" : "\t" + TabSeparatedFormat.line(busy.load(), busy.noise());
	}

	private static Sample readBusy(List<String> line) {
		return (line.size() < 6) ? Sample.IDLE : new Sample(Long.parseLong(line.get(4)), Long.parseLong(line.get(5)));
	}

	private static String twoLines(String first, String second) {
		return first + "\n" + second;
	}

	/**
	 * Returns the number and size of the entries whose positions start with these bits.
	 */
	public ShardChunks.Extent extent(String bits) {
		ShardChunks.Extent held = this.held.extent(bits);
		ShardChunks.Extent prepared = this.prepared.extent(bits);
		ShardChunks.Extent failing = this.failing.extent(bits);
		return new ShardChunks.Extent(Math.max(Math.max(held.shards(), prepared.shards()), failing.shards()),
				held.bytes() + prepared.bytes() + failing.bytes());
	}

	/**
	 * Finds the shards whose entries differ in an earlier status.
	 * @param difference receives each of them, some several times
	 */
	public void differences(StatusDocument before, Consumer<String> difference) {
		this.held.differences(before.held, (shard, was, is) -> difference.accept(shard));
		this.prepared.differences(before.prepared, (shard, was, is) -> difference.accept(shard));
		this.failing.differences(before.failing, (shard, was, is) -> difference.accept(shard));
	}

	public static StatusDocument decode(String text) {
		return DocumentCodec.read(text, StatusDocument::read);
	}

	private static StatusDocument read(List<List<String>> lines) {
		Map<String, Held> held = new HashMap<>();
		Map<String, Boolean> prepared = new HashMap<>();
		Map<String, String> failing = new HashMap<>();
		for (List<String> line : lines.subList(1, lines.size())) {
			String shard = line.get(1);
			switch (line.get(0)) {
				case "P" -> prepared.put(shard, true);
				case "Q" -> failing.put(shard, line.get(2));
				default -> held.put(shard,
						new Held(Stage.of(line.get(0)), DocumentCodec.checkEpoch(Long.parseLong(line.get(2))),
								Double.parseDouble(line.get(3)), readBusy(line), (line.size() > 6) ? line.get(6) : ""));
			}
		}
		return new StatusDocument(lines.get(0).get(1), Long.parseLong(lines.get(0).get(2)), NONE_HELD.withAll(held),
				NONE_PREPARED.withAll(prepared), NONE_FAILING.withAll(failing));
	}

	/** Joins the parsed chunks of a status. */
	public static StatusDocument join(StatusDocument head, List<StatusDocument> parts) {
		ShardMap<Held> held = NONE_HELD;
		ShardMap<Boolean> prepared = NONE_PREPARED;
		ShardMap<String> failing = NONE_FAILING;
		for (StatusDocument part : parts) {
			held = held.withAll(part.held);
			prepared = prepared.withAll(part.prepared);
			failing = failing.withAll(part.failing);
		}
		return new StatusDocument(head.sessionId, head.docRevision, held, prepared, failing);
	}

	/** Stage of a held shard's handler. */
	public enum Stage {

		HELD("H"), ADDING("A"), DROPPING("D"),

		/** The shard was dropped for a restart, and needs a higher epoch. */
		ENDED("F"),

		/**
		 * The shard leaves when the work in progress has ended. Other moves do not wait
		 * for that.
		 */
		BUSY("B");

		private final String letter;

		Stage(String letter) {
			this.letter = letter;
		}

		static Stage of(String letter) {
			for (Stage stage : values()) {
				if (stage.letter.equals(letter)) {
					return stage;
				}
			}
			throw new CorruptDocumentException("stage '" + letter + "' is not known");
		}

	}

	/**
	 * State of a held shard.
	 *
	 * @param load the load that its handler gives, smoothed, or else {@code NaN}
	 * @param busy the load that sm has measured
	 * @param waitsFor the inbox or job whose work delays the shard's drop, or else empty
	 */
	public record Held(Stage stage, long epoch, double load, Sample busy, String waitsFor) {

		public Held {
			load = isLoad(load) ? load : Double.NaN;
		}

		/** Returns the handler's load, or else the busy seconds per second. */
		public double shownLoad() {
			return hasLoad() ? this.load : Math.max(0, this.busy.load()) / 1e6;
		}

		public boolean hasLoad() {
			return !Double.isNaN(this.load);
		}

		/** Whether a number is 0 or more, and so small that sums stay finite. */
		public static boolean isLoad(double value) {
			return value >= 0 && value <= Float.MAX_VALUE;
		}

	}

}
