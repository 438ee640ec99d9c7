package dev.sm.internal.ownership.document;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

import dev.sm.coordination.Transaction;
import org.jspecify.annotations.Nullable;

/**
 * The chunks of a document that are in the store. A writer uses them to skip the chunks
 * that have not changed.
 *
 * @param revision the revision of its head, if that lists chunks
 * @param hashes the hashes that its head lists; none for a document of one key
 * @param texts the texts of the chunks that match these hashes, by name
 */
public record StoredChunks(long revision, SortedMap<String, String> hashes, Map<String, String> texts) {

	public static final StoredChunks NONE = new StoredChunks(0, Collections.emptySortedMap(), Map.of());

	public boolean isChunked() {
		return !this.hashes.isEmpty();
	}

	/** Whether the document has chunks, and all are present with the right hashes. */
	public boolean isWhole() {
		return isChunked() && this.hashes.entrySet()
			.stream()
			.allMatch((hash) -> hash.getValue().isEmpty() || this.texts.containsKey(hash.getKey()));
	}

	/**
	 * Whether a chunk need not be written, because the store has it unchanged and the
	 * head lists it. A chunk that is not listed may be removed at any time.
	 */
	public boolean has(String name, String text) {
		return text.isEmpty() || text.equals(this.texts.get(name));
	}

	/**
	 * Adds the writes of the head and of all changed chunks to a transaction.
	 * @param line the first line, as it is in a document of one key
	 * @param chunks the texts of all chunks by name, with {@code null} for one that is
	 * known to be unchanged
	 * @param session the session that the keys are bound to, or {@code null}
	 */
	public void write(Transaction.Builder transaction, String key, String line, Map<String, @Nullable String> chunks,
			@Nullable String session) {
		SortedMap<String, String> next = new TreeMap<>();
		chunks.forEach((name, text) -> {
			if (text == null || (!text.isEmpty() && has(name, text))) {
				next.put(name, this.hashes.getOrDefault(name, ""));
			}
			else {
				next.put(name, ChunkHead.hash(text));
				if (!text.isEmpty()) {
					transaction.put(ServiceKeys.chunk(key, name), text, session);
				}
			}
		});
		transaction.put(key, ChunkHead.of(line, next).encode(), session);
	}

}
