package dev.sm.internal.cache.migration;

import org.jspecify.annotations.Nullable;

/**
 * Confirmation by a participant that none of its operations from an earlier phase is
 * still in progress.
 *
 * @param aware whether keys may be on their old or on their new node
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

	/** Whether the participant has reached a view, or a later one. */
	boolean reached(Phase.View view) {
		return this.migrationId > view.migrationId()
				|| (this.migrationId == view.migrationId() && (this.aware == view.isMigrating() || !this.aware));
	}

}
