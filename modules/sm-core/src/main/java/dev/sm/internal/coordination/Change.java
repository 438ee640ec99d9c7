package dev.sm.internal.coordination;

import java.util.List;

import dev.sm.coordination.Keys;
import dev.sm.coordination.WatchEvent;

/**
 * Set of all changes at one revision of the store.
 *
 * @param events the changes, one for each key
 */
public record Change(long revision, List<WatchEvent> events) {

	/** Copies the events. */
	public Change {
		events = List.copyOf(events);
	}

	/**
	 * Returns the changes that concern a watch.
	 * @param prefix the prefix of the keys, without trailing slash
	 * @return the events at and below it
	 */
	public List<WatchEvent> below(String prefix) {
		return this.events.stream().filter((event) -> Keys.covers(prefix, event.key())).toList();
	}

	/** Estimates the memory that this change takes. */
	int weight() {
		int weight = 0;
		for (WatchEvent event : this.events) {
			weight += 100 + event.key().length() + ((event.entry() != null) ? event.entry().value().length() : 0);
		}
		return weight;
	}

}
