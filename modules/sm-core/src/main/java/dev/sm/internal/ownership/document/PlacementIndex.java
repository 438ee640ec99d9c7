package dev.sm.internal.ownership.document;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import org.jspecify.annotations.Nullable;

/**
 * Indexes the entries of all assignment documents by shard. A shard usually has one
 * entry, and two while its next owner prepares it. {@code ServiceState} updates the index
 * on the event loop. Not thread-safe.
 */
public final class PlacementIndex {

	private final Map<String, Map<String, Item>> entries = new HashMap<>();

	/** Notes the entry of a shard in a participant's document, or that there is none. */
	public void set(String participant, String shard, @Nullable Item item) {
		this.entries.compute(shard, (id, before) -> {
			if (before == null || (before.size() == 1 && before.containsKey(participant))) {
				return (item != null) ? Map.of(participant, item) : null;
			}
			Map<String, Item> after = new TreeMap<>(before);
			after.remove(participant);
			if (item != null) {
				after.put(participant, item);
			}
			return after;
		});
	}

	/** Returns the entry of a shard in a participant's document, or {@code null}. */
	public @Nullable Item item(String participant, String shard) {
		return items(shard).get(participant);
	}

	/** Returns the entries of a shard, by participant. */
	public Map<String, Item> items(String shard) {
		return this.entries.getOrDefault(shard, Map.of());
	}

	/** Returns the participants that have an entry of a shard. */
	public Set<String> participants(String shard) {
		return items(shard).keySet();
	}

	public Set<String> shards() {
		return this.entries.keySet();
	}

}
