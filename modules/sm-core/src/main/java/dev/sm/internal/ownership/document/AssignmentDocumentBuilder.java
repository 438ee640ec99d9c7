package dev.sm.internal.ownership.document;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import org.jspecify.annotations.Nullable;

/**
 * Edits a participant's assignment document for one transaction, and estimates the size
 * of the write. A document that outgrows one key is split into chunks. It returns to one
 * key only at half that size, so that a document near the limit is not split and joined
 * again and again. Not thread-safe.
 */
public final class AssignmentDocumentBuilder {

	/** Bytes that a head uses for one chunk. */
	private static final int BYTES_PER_CHUNK = 64;

	/** The maximum number of keys that are written when a document is first split. */
	private static final int FIRST_CHUNKS = 12;

	private final long revision;

	private final StoredChunks stored;

	private final int maxBytes;

	private ShardMap<Item> entries;

	private String sessionId;

	private boolean changed;

	/** The document's chunks, or {@code null} while it is written as one key. */
	private @Nullable ShardChunks chunks;

	/**
	 * Creates a builder that starts from the stored document.
	 * @param document the document, or {@code null} if there is none
	 * @param stored the chunks that are in the store
	 * @param maxBytes the maximum size of one key
	 */
	public AssignmentDocumentBuilder(@Nullable Versioned<AssignmentDocument> document, StoredChunks stored,
			int maxBytes) {
		this.revision = (document != null) ? document.revision() : 0;
		this.sessionId = (document != null) ? document.value().sessionId() : "";
		this.entries = (document != null) ? document.value().entries() : AssignmentDocument.NOTHING;
		this.stored = stored;
		this.maxBytes = maxBytes;
		if (document != null && document.value().readable() && stored.isChunked()) {
			this.chunks = new ShardChunks(maxBytes / 2, stored.hashes().keySet(), this::extent);
		}
	}

	private ShardChunks.Extent extent(String bits) {
		return this.entries.extent(bits);
	}

	/** Whether a new entry fits. Only a chunk that cannot be split again can be full. */
	public boolean hasRoomFor(String shard) {
		return this.entries.containsKey(shard) || this.chunks == null
				|| this.chunks.hasRoomFor(shard, AssignmentDocument.bytes(shard));
	}

	/** Whether the entry of a shard can be replaced by a longer one. */
	public boolean hasRoomFor(String shard, Item item) {
		return this.chunks == null || this.chunks.hasRoomFor(shard, AssignmentDocument.bytes(shard, item));
	}

	/**
	 * Addresses the document to a session. This removes the entries of an earlier
	 * session: that session has ended, and no other may treat them as its own.
	 */
	public void address(String sessionId) {
		if (!sessionId.equals(this.sessionId)) {
			this.sessionId = sessionId;
			this.entries = AssignmentDocument.NOTHING;
			this.chunks = null;
			this.changed = true;
		}
	}

	public void put(String shard, Item item) {
		change(shard, this.entries.with(shard, item));
	}

	@SuppressWarnings("ReferenceEquality") // a ShardMap returns itself if nothing changes
	private void change(String shard, ShardMap<Item> entries) {
		if (entries == this.entries) {
			return;
		}
		this.entries = entries;
		this.changed = true;
		if (this.chunks == null && entries.bytes() > this.maxBytes) {
			this.chunks = new ShardChunks(this.maxBytes / 2, Set.of(), this::extent);
		}
		else if (this.chunks != null && entries.bytes() <= this.maxBytes / 2) {
			this.chunks = null;
		}
		else if (this.chunks != null) {
			this.chunks.change(shard);
		}
	}

	public void remove(String shard) {
		change(shard, this.entries.without(shard));
	}

	/** Estimates the number of bytes that {@link #write} would write now. */
	public int bytes() {
		ShardChunks chunks = this.chunks;
		return (chunks != null) ? chunks.bytes() + BYTES_PER_CHUNK * chunks.size() : this.entries.bytes();
	}

	/** Estimates {@link #bytes()} after a change of this shard's entry. */
	public int bytesWith(String shard) {
		return bytes() + ((this.chunks != null) ? this.chunks.extraBytesFor(shard) : 0) + maxEntryBytes(shard);
	}

	/**
	 * Estimates the size of a shard's entry if it also names a next owner and its
	 * session.
	 */
	private static int maxEntryBytes(String shard) {
		return 3 * AssignmentDocument.bytes(shard);
	}

	/**
	 * Estimates {@link #puts()} after a change of this shard's entry, which may split a
	 * chunk or the document.
	 */
	public int putsWith(String shard) {
		ShardChunks chunks = this.chunks;
		if (chunks != null) {
			return chunks.puts() + ((chunks.extraBytesFor(shard) > 0) ? 3 : 2);
		}
		boolean grows = this.entries.bytes() + maxEntryBytes(shard) > this.maxBytes - this.maxBytes / 16;
		return grows ? 2 + Math.min(this.entries.size(), FIRST_CHUNKS) : 1;
	}

	/** Returns the maximum number of keys that {@link #write} would write now. */
	public int puts() {
		return (this.chunks != null) ? this.chunks.puts() + 1 : 1;
	}

	public boolean changed() {
		return this.changed;
	}

	public boolean isEmpty() {
		return this.entries.isEmpty();
	}

	/** Returns the revision of the stored document, or 0 if there is none. */
	public long revision() {
		return this.revision;
	}

	/**
	 * Adds the document's writes to a transaction. The caller must compare its revision.
	 */
	public void write(Transaction.Builder transaction, String key) {
		ShardChunks chunks = this.chunks;
		if (chunks == null) {
			transaction.put(key, new AssignmentDocument(this.sessionId, this.entries, true).encode());
			return;
		}
		Map<String, @Nullable String> texts = new HashMap<>();
		chunks.names().forEach((name) -> texts.put(name, null));
		chunks.changed().forEach((name) -> texts.put(name, AssignmentDocument.chunk(this.entries, name)));
		this.stored.write(transaction, key, AssignmentDocument.firstLine(this.sessionId), texts, null);
	}

}
