package dev.sm.internal.operations.event;

import java.util.List;

/**
 * Entry of the timeline for one cause, with a summary of the shards that moved.
 * Immutable.
 *
 * @param number counts entries, from 1
 * @param at when it started, in milliseconds since 1970
 * @param until when it ended, or 0 while it is in progress
 * @param service the service, or {@code ""} if it concerns no service
 * @param subject the participant, node or pool that it is about, or {@code ""}
 * @param who the operator who requested it, or {@code ""}
 * @param title the cause, in a few words
 * @param done the number of shards that have moved
 * @param total the number of shards that have to move, or 0 if that is unknown
 * @param gap the longest time that a shard had no owner, in milliseconds
 */
public record TimelineEntry(long number, long at, long until, Level level, String service, String subject, String who,
		String title, String text, int done, int total, long gap) {

	/**
	 * Whether it is about a participant that failed without a handoff.
	 * @return whether its session expired while it had shards
	 */
	boolean isLoss() {
		return this.level == Level.WARN && this.title.equals(this.subject + " was lost");
	}

	/** Severity of an entry. */
	public enum Level {

		/** An expected change. */
		INFO,

		/** Some shards or keys are or were not served. */
		WARN,

		/** Nothing is served. */
		ERROR

	}

	/**
	 * Move of a shard.
	 *
	 * @param at when it got its new owner, in milliseconds since 1970
	 * @param from its former owner, or {@code ""}
	 * @param to its new owner, or {@code ""}
	 * @param gap how long it had no owner, in milliseconds
	 */
	public record Move(long at, String shard, String from, String to, long gap, String reason) {
	}

	/** Entry with its moves. */
	public record Details(TimelineEntry entry, List<Move> moves) {

		public Details {
			moves = List.copyOf(moves);
		}

	}

}
