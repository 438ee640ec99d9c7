package dev.sm.internal.ownership.view;

import java.util.Map;
import java.util.TreeMap;

import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.document.ShardChunks;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.document.StoredChunks;
import dev.sm.internal.ownership.document.Versioned;
import org.jspecify.annotations.Nullable;

/**
 * The part of a status document that one transaction writes. A small status goes into one
 * key. A large one is split into chunks, and only the changed chunks are written.
 * <p>
 * If those do not fit into one transaction, further transactions write the rest. Until
 * the last one, the head says that the status reflects no assignment. Otherwise the
 * controller could take a shard for dropped only because its chunk is not written yet.
 */
public final class StatusText {

	/** The size limit of a transaction, as a multiple of the size limit of a key. */
	private static final int MAX_FULL_KEYS = 3;

	private static final int MAX_PUTS = 20;

	/** Bytes that a head uses for one chunk. */
	private static final int BYTES_PER_CHUNK = 64;

	private final ServiceState state;

	private final String key;

	private final StatusDocument status;

	private final StoredChunks stored;

	/** The texts of all chunks; none for a status that fits into one key. */
	private final Map<String, String> chunks;

	/**
	 * The texts of chunks that this transaction writes or the store has; {@code null} for
	 * those that are left to later transactions.
	 */
	private final Map<String, @Nullable String> texts = new TreeMap<>();

	private boolean complete = true;

	private int bytes;

	private int puts = 1;

	public StatusText(ServiceState state, String participant, StatusDocument status) {
		this.state = state;
		this.key = state.keys().status(participant);
		this.status = status;
		this.stored = state.chunked().stored(this.key);
		this.bytes = status.extent("").bytes();
		int maxBytes = state.maxBytes();
		// A chunked status returns to one key only at half the limit, so that a status
		// near the limit does not switch back and forth.
		boolean fits = this.bytes <= maxBytes && !(this.stored.isChunked() && this.bytes > maxBytes / 2);
		this.chunks = fits ? Map.of() : splitIntoChunks(state.statuses().get(participant));
		selectChunksToWrite();
	}

	/**
	 * Creates the texts of the chunks that have changed, and takes those of the others
	 * from the store.
	 * @param known the status as it is stored, if that is known
	 */
	private Map<String, String> splitIntoChunks(@Nullable Versioned<StatusDocument> known) {
		ShardChunks chunks = new ShardChunks(this.state.maxBytes() / 2, this.stored.hashes().keySet(),
				this.status::extent);
		if (known != null && known.revision() == this.stored.revision() && this.stored.isWhole()) {
			this.status.differences(known.value(), chunks::markChangedOnce);
		}
		else {
			chunks.changeAll();
		}
		Map<String, String> texts = new TreeMap<>();
		chunks.names().forEach((name) -> texts.put(name, this.stored.texts().getOrDefault(name, "")));
		chunks.changed().forEach((name) -> texts.put(name, this.status.chunk(name)));
		return texts;
	}

	/** Continues with the chunks that earlier transactions did not write. */
	public StatusText(StatusText previous) {
		this.state = previous.state;
		this.key = previous.key;
		this.status = previous.status;
		this.stored = this.state.chunked().stored(this.key);
		this.chunks = previous.chunks;
		selectChunksToWrite();
	}

	private void selectChunksToWrite() {
		if (this.chunks.isEmpty()) {
			return;
		}
		this.bytes = BYTES_PER_CHUNK * this.chunks.size();
		this.chunks.forEach((name, text) -> this.texts.put(name,
				(this.stored.has(name, text) || tryReserveRoom(text)) ? text : null));
		this.complete = !this.texts.containsValue(null);
	}

	/**
	 * Counts a chunk towards this transaction's limits, or returns false if it does not
	 * fit. The first chunk is always accepted, so each transaction makes progress.
	 */
	private boolean tryReserveRoom(String text) {
		int size = Keys.bytes(text) + 1;
		boolean fits = this.puts == 1
				|| (this.bytes + size <= MAX_FULL_KEYS * this.state.maxBytes() && this.puts < MAX_PUTS);
		if (fits) {
			this.bytes += size;
			this.puts++;
		}
		return fits;
	}

	/** Whether the status is complete after this transaction. */
	public boolean isComplete() {
		return this.complete;
	}

	/** The number of bytes that are written. */
	public int bytes() {
		return this.bytes;
	}

	/** The number of keys that are compared and written. */
	public int size() {
		return this.puts + 1;
	}

	public void write(Transaction.Builder transaction) {
		String session = this.status.sessionId();
		if (!this.texts.isEmpty() || this.stored.isChunked()) {
			// The new head relies on chunks that are stored already. They could be
			// different if another session had written the document meanwhile.
			transaction.ifUnchanged(this.key, this.state.headRevision(this.key));
		}
		if (this.texts.isEmpty()) {
			transaction.put(this.key, this.status.encode(), session);
		}
		else {
			// Revision 0 tells the controller not to infer any drop from this status.
			long reflected = this.complete ? this.status.docRevision() : 0;
			this.stored.write(transaction, this.key, this.status.firstLine(reflected), this.texts, session);
		}
	}

}
