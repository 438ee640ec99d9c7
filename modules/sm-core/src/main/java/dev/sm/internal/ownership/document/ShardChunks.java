package dev.sm.internal.ownership.document;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Divides the shards of a large document into chunks, and tracks which chunks must be
 * written. A change of one shard then rewrites one chunk, and not the whole document.
 * <p>
 * Each shard has a {@linkplain #position position}, which is a hash of its id. The chunk
 * {@code b01} has the shards whose positions begin with the bits 01. If it grows too
 * large, it is split into {@code b010} and {@code b011}. Not thread-safe.
 */
public final class ShardChunks {

	/** The name of the chunk that has all shards, and the prefix of all other names. */
	private static final String ROOT_NAME = "b";

	static final int MAX_BITS = 24;

	private final int maxBytes;

	private final Function<String, Extent> extents;

	/** The chunks, by the lowest position that each covers. */
	private final TreeMap<Integer, Chunk> chunks = new TreeMap<>();

	/** The size of all changed chunks, in bytes. */
	private int bytes;

	/** The number of changed chunks that have shards. */
	private int puts;

	/**
	 * Creates the chunks of a document.
	 * @param maxBytes the size above which a chunk is split
	 * @param names the names of the existing chunks; none for a document of one key,
	 * which is split now
	 * @param extents returns the number and size of the document's entries whose
	 * positions start with the given bits
	 */
	public ShardChunks(int maxBytes, Collection<String> names, Function<String, Extent> extents) {
		this.maxBytes = maxBytes;
		this.extents = extents;
		names.forEach(this::add);
		if (names.isEmpty()) {
			change(add(ROOT_NAME));
		}
	}

	private Chunk add(String name) {
		Chunk chunk = new Chunk(name, this.extents.apply(bits(name)));
		this.chunks.put(chunk.start, chunk);
		return chunk;
	}

	/** The first bits of the positions of a chunk's shards. */
	static String bits(String name) {
		return name.substring(ROOT_NAME.length());
	}

	/** Whether chunks with these names cover every position exactly once. */
	static boolean cover(Set<String> names) {
		long covered = 0;
		String before = "-";
		for (String name : new TreeSet<>(names)) {
			if (!name.matches(ROOT_NAME + "[01]{0," + MAX_BITS + "}") || name.startsWith(before)) {
				return false;
			}
			before = name;
			covered += 1L << (MAX_BITS + ROOT_NAME.length() - name.length());
		}
		return covered == 1L << MAX_BITS;
	}

	/** Notes that the document has changed the entry of a shard. */
	public void change(String shard) {
		change(chunk(shard));
	}

	/**
	 * Like {@link #change(String)}, but measures each chunk only once. Use it only if the
	 * document already has its final content.
	 */
	public void markChangedOnce(String shard) {
		Chunk chunk = chunk(shard);
		if (!chunk.changed) {
			change(chunk);
		}
	}

	/** Notes that everything may have changed. */
	public void changeAll() {
		List.copyOf(this.chunks.values()).forEach(this::change);
	}

	/** Marks a chunk as changed, measures it again, and splits it if it is too large. */
	private void change(Chunk chunk) {
		updateTotals(chunk, -1);
		chunk.changed = true;
		chunk.extent = this.extents.apply(bits(chunk.name));
		if (chunk.extent.bytes() <= this.maxBytes || chunk.extent.shards() < 2 || chunk.name.length() > MAX_BITS) {
			updateTotals(chunk, 1);
			return;
		}
		this.chunks.remove(chunk.start);
		change(add(chunk.name + "0"));
		change(add(chunk.name + "1"));
	}

	private void updateTotals(Chunk chunk, int sign) {
		if (chunk.changed) {
			this.bytes += sign * chunk.extent.bytes();
			this.puts += (chunk.extent.shards() > 0) ? sign : 0;
		}
	}

	/** The names of all chunks, in order. */
	public List<String> names() {
		return this.chunks.values().stream().map((chunk) -> chunk.name).toList();
	}

	/** The names of the changed chunks, in order. */
	public List<String> changed() {
		return this.chunks.values().stream().filter((chunk) -> chunk.changed).map((chunk) -> chunk.name).toList();
	}

	int size() {
		return this.chunks.size();
	}

	/** The size of all changed chunks, in bytes. */
	int bytes() {
		return this.bytes;
	}

	/** The number of changed chunks that have shards. */
	int puts() {
		return this.puts;
	}

	/**
	 * Returns how many more bytes a change of this shard would write: the size of its
	 * chunk, or 0 if that is written anyway.
	 */
	int extraBytesFor(String shard) {
		Chunk chunk = chunk(shard);
		return chunk.changed ? 0 : chunk.extent.bytes();
	}

	/** Whether an entry fits, because its chunk has room or can still be split. */
	boolean hasRoomFor(String shard, int bytes) {
		Chunk chunk = chunk(shard);
		return chunk.name.length() <= MAX_BITS || chunk.extent.bytes() + bytes <= this.maxBytes;
	}

	private Chunk chunk(String shard) {
		return this.chunks.floorEntry(position(shard)).getValue();
	}

	/**
	 * Hashes a shard's id to its position, which selects its chunk.
	 * <p>
	 * Guarantee U2: the hash is part of the stored format and must not change, or two
	 * releases would put the same shard into different chunks.
	 * @return a number of {@value #MAX_BITS} bits
	 */
	public static int position(String shard) {
		long hash = 0xcbf29ce484222325L;
		for (int i = 0; i < shard.length(); i++) {
			hash = (hash ^ shard.charAt(i)) * 0x100000001b3L;
		}
		hash = (hash ^ hash >>> 33) * 0xff51afd7ed558ccdL;
		hash = (hash ^ hash >>> 33) * 0xc4ceb9fe1a85ec53L;
		return (int) (hash >>> (Long.SIZE - MAX_BITS));
	}

	/** Returns shards in the order of their positions. */
	public static List<String> ordered(Collection<String> shards) {
		String[] all = shards.toArray(new String[0]);
		long[] places = new long[all.length];
		Arrays.setAll(places, (i) -> (long) position(all[i]) << Integer.SIZE | i);
		Arrays.sort(places);
		return Arrays.stream(places).mapToObj((place) -> all[(int) place]).toList();
	}

	/**
	 * Number and size of the entries of some shards in a document.
	 */
	public record Extent(int shards, int bytes) {

	}

	private static final class Chunk {

		private final String name;

		private final int start;

		private Extent extent;

		private boolean changed;

		private Chunk(String name, Extent extent) {
			this.name = name;
			this.extent = extent;
			String bits = bits(name);
			this.start = bits.isEmpty() ? 0 : Integer.parseInt(bits, 2) << (MAX_BITS - bits.length());
		}

	}

}
