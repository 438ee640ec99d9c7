package dev.sm.internal.cache.migration;

import org.jspecify.annotations.Nullable;

/**
 * A follower's statement that it uses a view, and that none of its operations from an
 * earlier view can still have an effect. It is kept in the coordination store for as long
 * as the follower's session lasts.
 *
 * @param aware whether the follower knows that keys may be on their old or on their new
 * node
 * @param connections the name of the follower's connections to the nodes
 */
record Confirmation(long migrationId, boolean aware, String connections) {

	String format() {
		return "sm-participant 1 " + this.migrationId + " " + (this.aware ? "AWARE" : "PLAIN") + " " + this.connections;
	}

	/** Parses a confirmation; returns {@code null} if it is invalid. */
	static @Nullable Confirmation parse(String text) {
		String[] words = text.split(" ", -1);
		if (words.length != 5 || !text.startsWith("sm-participant 1 ") || !words[2].matches("[0-9]{1,16}")) {
			return null;
		}
		return new Confirmation(Long.parseLong(words[2]), "AWARE".equals(words[3]), words[4]);
	}

	/**
	 * Whether the follower has reached a view, or a later one. Within one migration, the
	 * view in which keys move comes before the one that uses only the new nodes.
	 */
	boolean reached(Phase.View view) {
		if (this.migrationId != view.migrationId()) {
			return this.migrationId > view.migrationId();
		}
		return !this.aware || view.isMigrating();
	}

}
