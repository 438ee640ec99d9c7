package dev.sm.internal.ownership.document;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * Document {@code assignments/{id}}: the shards that a participant should own, prepare or
 * drop. The controller writes it, and so does an owner that completes a handoff.
 *
 * @param sessionId the session that the orders are meant for. A later session of the
 * participant ignores them, because the shards may have other owners by then
 * @param entries the orders for the participant, by shard
 * @param readable whether the document could be parsed. If not, it has no entries, but
 * its participant may hold any shard
 */
public record AssignmentDocument(String sessionId, ShardMap<Item> entries, boolean readable) {

	/**
	 * The estimated size of an entry without its shard id: its mark, its epoch and the
	 * next owner's epoch.
	 */
	private static final int BYTES_BESIDE_NAME = 44;

	/** The number of bytes for mark and epoch. */
	private static final int BYTES_OF_EPOCH = 20;

	/** An empty document's entries. */
	public static final ShardMap<Item> NOTHING = ShardMap.empty(AssignmentDocument::bytes);

	public AssignmentDocument(String sessionId, Map<String, Item> entries) {
		this(sessionId, NOTHING.withAll(entries), true);
	}

	public static AssignmentDocument unreadable() {
		return new AssignmentDocument("", NOTHING, false);
	}

	/** Estimates the size of an entry, with room for the epoch of a next owner. */
	static int bytes(String shardId) {
		return TabSeparatedFormat.bytes(shardId) + BYTES_BESIDE_NAME;
	}

	static int bytes(String shardId, Item item) {
		NextOwner nextOwner = item.nextOwner();
		int unknown = item.unknownFields().isEmpty() ? 0 : 3 + TabSeparatedFormat.bytes(item.unknownFields());
		if (nextOwner != null) {
			return bytes(shardId) + TabSeparatedFormat.bytes(nextOwner.participant())
					+ TabSeparatedFormat.bytes(nextOwner.sessionId()) + unknown;
		}
		return TabSeparatedFormat.bytes(shardId) + BYTES_OF_EPOCH + unknown;
	}

	public String encode() {
		StringBuilder text = new StringBuilder(firstLine(this.sessionId));
		lines(this.entries, "").forEach((line) -> text.append('\n').append(line));
		return text.toString();
	}

	/** The text of one chunk. */
	static String chunk(ShardMap<Item> entries, String name) {
		return ChunkHead.chunk(lines(entries, ShardChunks.bits(name)));
	}

	/**
	 * Returns the lines of the shards whose {@linkplain ShardChunks#position positions}
	 * start with these bits. The empty string selects all shards.
	 */
	private static List<String> lines(ShardMap<Item> entries, String bits) {
		return entries.part(bits)
			.stream()
			.sorted(Map.Entry.comparingByKey())
			.map((entry) -> entry.getValue().line(entry.getKey()))
			.toList();
	}

	static String firstLine(String sessionId) {
		return TabSeparatedFormat.line(TabSeparatedFormat.VERSION, sessionId);
	}

	public static AssignmentDocument decode(String text) {
		return DocumentCodec.read(text, (lines) -> {
			Map<String, Item> entries = new HashMap<>();
			for (List<String> line : lines.subList(1, lines.size())) {
				entries.put(line.get(1), Item.read(line));
			}
			return new AssignmentDocument(lines.get(0).get(1), entries);
		});
	}

	/** Joins the parsed chunks of a document. */
	public static AssignmentDocument join(AssignmentDocument head, List<AssignmentDocument> parts) {
		ShardMap<Item> entries = NOTHING;
		for (AssignmentDocument part : parts) {
			entries = entries.withAll(part.entries);
		}
		return new AssignmentDocument(head.sessionId, entries, true);
	}

	/** What a participant is ordered to do with a shard. */
	public enum Mark {

		OWN("O"), PREPARE("P"), DROP("D");

		private final String letter;

		Mark(String letter) {
			this.letter = letter;
		}

		static Mark of(String letter) {
			for (Mark mark : values()) {
				if (mark.letter.equals(letter)) {
					return mark;
				}
			}
			throw new CorruptDocumentException("mark '" + letter + "' is not known");
		}

	}

	/**
	 * Entry of one shard in a document.
	 *
	 * @param epoch the epoch of the ownership, or 0 in an order to prepare
	 * @param nextOwner the next owner once this participant has dropped the shard, or
	 * {@code null} if the controller decides then
	 * @param unknownFields the raw text of any fields that a later release has appended
	 * after the six known ones. It is kept, so that rewriting the document for another
	 * shard does not erase them
	 */
	public record Item(Mark mark, long epoch, @Nullable NextOwner nextOwner, String unknownFields) {

		public Item(Mark mark, long epoch, @Nullable NextOwner nextOwner) {
			this(mark, epoch, nextOwner, "");
		}

		public Item(Mark mark, long epoch) {
			this(mark, epoch, null);
		}

		/**
		 * Whether the participant may hold the shard, as it does until a drop has ended.
		 */
		public boolean owns() {
			return this.mark == Mark.OWN || this.mark == Mark.DROP;
		}

		public boolean prepares() {
			return this.mark == Mark.PREPARE;
		}

		String line(String shard) {
			if (this.nextOwner != null) {
				return TabSeparatedFormat.line(this.mark.letter, shard, this.epoch, this.nextOwner.participant(),
						this.nextOwner.sessionId(), this.nextOwner.epoch()) + this.unknownFields;
			}
			return TabSeparatedFormat.line(this.mark.letter, shard, this.epoch)
					+ (this.unknownFields.isEmpty() ? "" : "\t\t\t" + this.unknownFields);
		}

		private static Item read(List<String> line) {
			Mark mark = Mark.of(line.get(0));
			long epoch = epoch(line.get(2));
			NextOwner nextOwner = (mark == Mark.DROP && line.size() > 5 && !line.get(5).isEmpty())
					? new NextOwner(line.get(3), line.get(4), epoch(line.get(5))) : null;
			return new Item(mark, epoch, nextOwner,
					(line.size() > 6) ? "\t" + TabSeparatedFormat.line(line.subList(6, line.size()).toArray()) : "");
		}

		private static long epoch(String text) {
			return DocumentCodec.checkEpoch(Long.parseLong(text));
		}

	}

}
