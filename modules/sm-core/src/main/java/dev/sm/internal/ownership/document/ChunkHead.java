package dev.sm.internal.ownership.document;

import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

import dev.sm.internal.schema.Sha256;

/**
 * The head of a document that is split over several keys. It is stored under the
 * document's own key, and the chunks with the entries are stored below it.
 * <p>
 * The head has the document's first line, with the version {@code v2}, and then the hash
 * of each chunk. With these, a reader detects a missing or outdated chunk. Every change
 * rewrites the head, so its revision is that of the whole document.
 *
 * @param first the raw text of the first line after the version
 * @param hashes the hashes of the chunks by name; {@code ""} for an empty chunk, which is
 * not written
 */
public record ChunkHead(String first, SortedMap<String, String> hashes) {

	static final String VERSION = "v2";

	private static final String CHUNK = VERSION + "\tchunk";

	private static final int HASH_BYTES = 12;

	public ChunkHead {
		hashes = Collections.unmodifiableSortedMap(hashes);
	}

	/**
	 * Creates a head from the first line of a document.
	 * @param line the line, as it is in a document of one key
	 */
	static ChunkHead of(String line, SortedMap<String, String> hashes) {
		return new ChunkHead(line.substring(TabSeparatedFormat.VERSION.length()), hashes);
	}

	public static boolean isHead(String text) {
		return text.startsWith(VERSION + "\t");
	}

	String encode() {
		StringBuilder text = new StringBuilder(VERSION).append(this.first);
		this.hashes.forEach((name, hash) -> text.append('\n').append(TabSeparatedFormat.line(name, hash)));
		return text.toString();
	}

	/**
	 * Parses the text of a head.
	 * @throws CorruptDocumentException if it is not a head, or does not list all chunks
	 * of a document
	 */
	public static ChunkHead read(String text) {
		String[] lines = text.split("\n", -1);
		SortedMap<String, String> hashes = new TreeMap<>();
		for (String line : Arrays.asList(lines).subList(1, lines.length)) {
			int tab = line.indexOf('\t');
			hashes.put(line.substring(0, Math.max(tab, 0)), line.substring(tab + 1));
		}
		if (!isHead(text) || !ShardChunks.cover(hashes.keySet())) {
			throw new CorruptDocumentException("the chunks that it lists are not all of one document");
		}
		return new ChunkHead(lines[0].substring(VERSION.length()), hashes);
	}

	/**
	 * Joins the chunks of a document.
	 * @param chunks the texts of all chunks that have lines, in the order of their names
	 * @return the text that the document would have in one key
	 */
	public String document(List<String> chunks) {
		StringBuilder text = new StringBuilder(TabSeparatedFormat.VERSION).append(this.first);
		chunks.forEach((chunk) -> text.append(chunk, CHUNK.length(), chunk.length()));
		return text.toString();
	}

	/**
	 * Returns the text of a chunk, or {@code ""} if it has no lines.
	 */
	public static String chunk(Collection<String> lines) {
		return lines.isEmpty() ? "" : CHUNK + "\n" + String.join("\n", lines);
	}

	public static boolean isChunk(String text) {
		return text.startsWith(CHUNK + "\n");
	}

	/** The hash of a chunk's text, as the head lists it. */
	public static String hash(String text) {
		return text.isEmpty() ? "" : Sha256.prefix(text, HASH_BYTES);
	}

}
