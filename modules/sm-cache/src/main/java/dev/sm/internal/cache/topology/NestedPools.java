package dev.sm.internal.cache.topology;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import dev.sm.internal.storage.ByteArrays;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.ReservedKeys;
import org.jspecify.annotations.Nullable;

/**
 * The other pools on a node whose key prefixes begin with this pool's prefix, as
 * {@code shop:cart:} begins with {@code shop:}. A scan of the outer pool also finds their
 * keys, but must not return, move or delete them. A key belongs to the pool with the
 * longest matching prefix. Immutable.
 */
public final class NestedPools {

	public static final NestedPools NONE = new NestedPools(Map.of(), new byte[0]);

	private final List<Nested> pools = new ArrayList<>();

	/**
	 * @param records the records of a node, by pool
	 * @param prefix the key prefix of the outer pool
	 */
	public NestedPools(Map<String, NodeRecord> records, byte[] prefix) {
		records.forEach((pool, record) -> {
			byte[] other = RecordContent.of(record).keyPrefix().getBytes(StandardCharsets.UTF_8);
			if (other.length > prefix.length && ByteArrays.startsWith(other, prefix)) {
				this.pools.add(new Nested(pool, other));
			}
		});
	}

	/**
	 * Returns the keys that a scan has found, without those of nested pools. The records
	 * must have been read after the scan. A pool writes its record before its first key,
	 * so they then include even a pool that has just started.
	 */
	public List<byte[]> without(List<byte[]> keys) {
		return keys.stream().filter((key) -> owner(ReservedKeys.subject(key)) == null).toList();
	}

	/** Returns the encoded name of the nested pool that a key belongs to, if any. */
	@Nullable String owner(byte[] key) {
		for (Nested nested : this.pools) {
			if (ByteArrays.startsWith(key, nested.prefix())) {
				return nested.pool();
			}
		}
		return null;
	}

	private record Nested(String pool, byte[] prefix) {

	}

}
