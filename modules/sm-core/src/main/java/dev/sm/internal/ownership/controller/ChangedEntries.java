package dev.sm.internal.ownership.controller;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.ShardMap;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.view.ServiceState;

/**
 * Finds the shards whose entries in assignment documents have changed since the last
 * {@link #poll()}. It reads only changed documents, so its callers need not go through
 * all shards after each write.
 */
final class ChangedEntries {

	private final ServiceState state;

	private final Map<String, Versioned<AssignmentDocument>> seen = new HashMap<>();

	ChangedEntries(ServiceState state) {
		this.state = state;
	}

	/** Makes the next poll return every shard that has an entry. */
	void reset() {
		this.seen.clear();
	}

	/**
	 * Returns the shards whose entries have changed.
	 * @return the shards; the caller may modify the set
	 */
	@SuppressWarnings("ReferenceEquality") // a changed document is another instance
	Set<String> poll() {
		Set<String> touched = new HashSet<>();
		this.state.assignments().forEach((id, document) -> {
			Versioned<AssignmentDocument> before = this.seen.put(id, document);
			if (before != document) {
				ShardMap<Item> entries = document.value().entries();
				entries.differences(ServiceState.entries(before), (shard, was, is) -> touched.add(shard));
			}
		});
		this.seen.entrySet().removeIf((entry) -> {
			boolean gone = !this.state.assignments().containsKey(entry.getKey());
			if (gone) {
				touched.addAll(ServiceState.entries(entry.getValue()).keySet());
			}
			return gone;
		});
		return touched;
	}

}
