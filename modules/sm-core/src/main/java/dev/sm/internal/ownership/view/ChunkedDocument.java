package dev.sm.internal.ownership.view;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;

import dev.sm.coordination.Entry;
import dev.sm.internal.ownership.document.ChunkHead;
import dev.sm.internal.ownership.document.CorruptDocumentException;
import dev.sm.internal.ownership.document.StoredChunks;
import org.jspecify.annotations.Nullable;

/**
 * A document that is too large for one key. Its lines are stored in chunks, and its own
 * key holds a head, which lists the hash of each chunk. This class collects those keys,
 * checks that they belong together, and joins them. It also keeps chunks that the head no
 * longer lists, so that the controller can delete them.
 */
final class ChunkedDocument {

	private final Map<String, Chunk> chunks = new TreeMap<>();

	/** The chunks that the head lists. */
	private List<Chunk> parts = List.of();

	private @Nullable Entry head;

	private @Nullable ChunkHead parsedHead;

	/** Why the head cannot be parsed, or {@code ""}. */
	private String headFault = "";

	private String suspectedFault = "";

	private String confirmedFault = "";

	void setHead(@Nullable Entry head) {
		this.head = head;
		this.parsedHead = null;
		this.headFault = "";
		if (head != null) {
			try {
				this.parsedHead = ChunkHead.read(head.value());
			}
			catch (CorruptDocumentException ex) {
				this.headFault = String.valueOf(ex.getMessage());
			}
		}
	}

	/** Updates a chunk. One whose text is unchanged is not parsed again. */
	void setChunk(String name, @Nullable Entry entry) {
		if (entry == null) {
			this.chunks.remove(name);
			return;
		}
		Chunk known = this.chunks.get(name);
		if (known == null || !known.text.equals(entry.value())) {
			this.chunks.put(name, new Chunk(entry.value()));
		}
	}

	@Nullable Entry head() {
		return this.head;
	}

	boolean isEmpty() {
		return this.head == null && this.chunks.isEmpty();
	}

	/**
	 * Checks that each chunk that the head lists is present, and returns the head.
	 * @throws CorruptDocumentException if the head cannot be parsed, or a chunk is
	 * missing or has another hash
	 */
	Entry verifyChunks() {
		Entry head = this.head;
		ChunkHead parsedHead = this.parsedHead;
		if (head == null || parsedHead == null) {
			throw new CorruptDocumentException(this.headFault);
		}
		this.parts = new ArrayList<>();
		parsedHead.hashes().forEach((name, hash) -> {
			if (!hash.isEmpty()) {
				this.parts.add(verifiedChunk(name, hash));
			}
		});
		return head;
	}

	/**
	 * Parses a document, whether it is stored in one key or in chunks.
	 * @param chunks its chunks, or {@code null} if {@code text} is the whole document
	 */
	static <T> T read(String text, @Nullable ChunkedDocument chunks, Class<T> type, Function<String, T> decode,
			BiFunction<T, List<T>, T> join) {
		return (chunks != null) ? chunks.read(type, decode, join) : decode.apply(text);
	}

	/**
	 * Parses the chunks that {@link #verifyChunks()} has accepted, and joins them.
	 * Unchanged chunks are not parsed again.
	 * @param decode parses a text as it would be in one key
	 * @param join joins the parts of a document
	 */
	<T> T read(Class<T> type, Function<String, T> decode, BiFunction<T, List<T>, T> join) {
		ChunkHead parsedHead = this.parsedHead;
		if (parsedHead == null) {
			throw new CorruptDocumentException(this.headFault);
		}
		String first = parsedHead.document(List.of());
		List<T> parts = new ArrayList<>();
		for (Chunk part : this.parts) {
			Object known = part.document;
			T document = type.isInstance(known) ? type.cast(known)
					: decode.apply(parsedHead.document(List.of(part.text)));
			part.document = document;
			parts.add(document);
		}
		return join.apply(decode.apply(first), parts);
	}

	private Chunk verifiedChunk(String name, String hash) {
		Chunk chunk = this.chunks.get(name);
		if (chunk == null) {
			throw new CorruptDocumentException("its chunk '" + name + "' is missing");
		}
		// A chunk of another revision could lack a shard that is still held. That shard
		// would look dropped, and get a second owner.
		if (!ChunkHead.isChunk(chunk.text) || !chunk.hash().equals(hash)) {
			throw new CorruptDocumentException("its chunk '" + name + "' is not the one that it lists");
		}
		return chunk;
	}

	/**
	 * Remembers a fault, and returns true if it is new. The keys must then be listed
	 * again to {@linkplain #confirm confirm} it.
	 */
	boolean suspect(String fault) {
		String current = atRevision(fault);
		boolean first = !current.equals(this.suspectedFault);
		this.suspectedFault = current;
		return first;
	}

	/**
	 * Confirms a fault that was suspected before, once the keys have been listed again.
	 * Until then, its cause may be a watch event that is still outstanding.
	 * @param synced whether no change is known to be missing
	 * @return whether the fault is confirmed, now or earlier
	 */
	boolean confirm(String fault, boolean synced) {
		String current = atRevision(fault);
		if (synced && current.equals(this.suspectedFault)) {
			this.confirmedFault = current;
		}
		return current.equals(this.confirmedFault);
	}

	private String atRevision(String fault) {
		return ((this.head != null) ? this.head.revision() : 0) + ": " + fault;
	}

	/** Returns the chunks that match the head, which a writer need not write again. */
	StoredChunks stored() {
		Map<String, String> texts = new HashMap<>();
		this.chunks.forEach((name, chunk) -> {
			if (chunk.hash().equals(hashes().get(name))) {
				texts.put(name, chunk.text);
			}
		});
		return new StoredChunks((this.head != null) ? this.head.revision() : 0, hashes(), texts);
	}

	/** The names of chunks that the head does not list. */
	List<String> unlisted() {
		List<String> unlisted = new ArrayList<>(this.chunks.keySet());
		unlisted.removeIf((name) -> !hashes().getOrDefault(name, "").isEmpty());
		return unlisted;
	}

	private SortedMap<String, String> hashes() {
		return (this.parsedHead != null) ? this.parsedHead.hashes() : StoredChunks.NONE.hashes();
	}

	/** The stored text of a chunk, which is hashed and parsed when first needed. */
	private static final class Chunk {

		private final String text;

		private @Nullable String hash;

		/** The parsed text, or {@code null} if it has not been parsed yet. */
		private @Nullable Object document;

		private Chunk(String text) {
			this.text = text;
		}

		private String hash() {
			if (this.hash == null) {
				this.hash = ChunkHead.hash(this.text);
			}
			return this.hash;
		}

	}

}
