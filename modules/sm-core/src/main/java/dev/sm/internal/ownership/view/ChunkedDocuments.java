package dev.sm.internal.ownership.view;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;

import dev.sm.coordination.Entry;
import dev.sm.internal.ownership.document.ChunkHead;
import dev.sm.internal.ownership.document.CorruptDocumentException;
import dev.sm.internal.ownership.document.StoredChunks;
import org.jspecify.annotations.Nullable;

/**
 * The {@linkplain ChunkedDocument chunked documents} of a {@link ServiceState}. Their
 * keys are applied one at a time, so a head and its chunks may not match in between.
 * Therefore {@link #apply} only collects changes, and {@link #settle} parses the
 * documents afterwards.
 * <p>
 * If a chunk still does not match its head, either watch events are outstanding, or a
 * client other than sm has changed it. All keys are then listed again, and the document
 * counts as unreadable only if the fault persists.
 */
public final class ChunkedDocuments {

	private final Map<String, ChunkedDocument> documents = new TreeMap<>();

	/** The keys of the documents that have changed, and are not parsed yet. */
	private final Set<String> unsettled = new TreeSet<>();

	/**
	 * Records the change of a key.
	 * @param key the key of a document, or of one of its chunks
	 * @param name the end of the key: the participant's id, followed for a chunk by a
	 * slash and the chunk's name
	 * @return whether the key belongs to a chunked document. If not, the caller has to
	 * parse it
	 */
	boolean apply(String key, String name, @Nullable Entry entry) {
		int slash = name.indexOf('/');
		if (slash < 0) {
			return applyHead(key, entry);
		}
		String headKey = key.substring(0, key.length() - name.length() + slash);
		ChunkedDocument document = document(headKey);
		document.setChunk(name.substring(slash + 1), entry);
		changed(headKey, document);
		return true;
	}

	private boolean applyHead(String key, @Nullable Entry entry) {
		boolean chunked = entry != null && ChunkHead.isHead(entry.value());
		if (chunked || this.documents.containsKey(key)) {
			ChunkedDocument document = document(key);
			document.setHead(chunked ? entry : null);
			changed(key, document);
		}
		return chunked;
	}

	private ChunkedDocument document(String key) {
		return this.documents.computeIfAbsent(key, (any) -> new ChunkedDocument());
	}

	private void changed(String key, ChunkedDocument document) {
		if (document.head() != null) {
			this.unsettled.add(key);
		}
		else {
			this.unsettled.remove(key);
		}
		if (document.isEmpty()) {
			this.documents.remove(key);
		}
	}

	/**
	 * Reads the documents that have changed.
	 * @param synced whether no change is known to be missing
	 * @param readable receives the head and the chunks of each readable document
	 * @param unreadable receives the head of each unreadable document, and the reason
	 * @return whether all keys have to be read again
	 */
	boolean settle(boolean synced, BiConsumer<Entry, ChunkedDocument> readable, BiConsumer<Entry, String> unreadable) {
		boolean listAgain = false;
		for (String key : List.copyOf(this.unsettled)) {
			ChunkedDocument document = document(key);
			try {
				readable.accept(document.verifyChunks(), document);
				this.unsettled.remove(key);
			}
			catch (CorruptDocumentException ex) {
				String fault = String.valueOf(ex.getMessage());
				Entry head = document.head();
				if (head != null && document.confirm(fault, synced)) {
					this.unsettled.remove(key);
					unreadable.accept(head, fault);
				}
				else {
					listAgain |= document.suspect(fault);
				}
			}
		}
		return listAgain;
	}

	StoredChunks stored(String key) {
		ChunkedDocument document = this.documents.get(key);
		return (document != null) ? document.stored() : StoredChunks.NONE;
	}

	/** The names of chunks that no head lists, by the key of the head. */
	public Map<String, List<String>> unlisted() {
		Map<String, List<String>> unlisted = new TreeMap<>();
		this.documents.forEach((key, document) -> {
			List<String> names = this.unsettled.contains(key) ? List.of() : document.unlisted();
			if (!names.isEmpty()) {
				unlisted.put(key, names);
			}
		});
		return unlisted;
	}

}
