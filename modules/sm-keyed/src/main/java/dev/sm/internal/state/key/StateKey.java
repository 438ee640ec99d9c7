package dev.sm.internal.state.key;

import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;

import dev.sm.internal.keyed.sql.PortableName;
import dev.sm.internal.keyed.sql.RowHash;

/**
 * Identifies one value: a key within a named state of a service. It does not include the
 * shard, so values stay where they are when the number of shards changes. It is
 * comparable, so that a hash map stays fast even if many keys have the same hash code.
 */
public record StateKey(String service, String state, String key) implements Comparable<StateKey> {

	private static final Comparator<StateKey> ORDER = Comparator.comparing(StateKey::service)
		.thenComparing(StateKey::state)
		.thenComparing(StateKey::key);

	/**
	 * Returns the hash by which the table looks up this key's row. It is the same in all
	 * states and inboxes.
	 */
	public String hash() {
		return RowHash.of(this.key);
	}

	/** Returns the service, the state and the hash, as the table has them. */
	public List<Object> primaryKey() {
		return List.of(PortableName.of(this.service), this.state, hash());
	}

	public byte[] keyBytes() {
		return this.key.getBytes(StandardCharsets.UTF_8);
	}

	@Override
	public int compareTo(StateKey other) {
		return ORDER.compare(this, other);
	}

}
