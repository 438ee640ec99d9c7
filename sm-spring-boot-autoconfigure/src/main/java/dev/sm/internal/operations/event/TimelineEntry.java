package dev.sm.internal.operations.event;

import java.util.List;

/**
 * One line of the console's events. All times are in milliseconds, and points in time
 * count from 1970.
 *
 * @param number counts entries, from 1
 * @param until when it ended, or 0 while it is in progress
 * @param service the service, or {@code ""} if it concerns no service
 * @param subject the participant, node or pool that it is about, or {@code ""}
 * @param who the operator who requested it, or {@code ""}
 * @param done the number of different shards that have moved
 * @param total the number of shards that have to move, or 0 if that is unknown
 * @param gap the longest time that a shard had no owner. For a lost participant, it is
 * the time from its last sign of life until the entry
 */
public record TimelineEntry(long number, Kind kind, long at, long until, Level level, String service, String subject,
		String who, String title, String text, int done, int total, long gap) {

	public enum Kind {

		PARTICIPANT(Level.INFO), DRAIN(Level.INFO), LOSS(Level.WARN), ELECTION(Level.INFO), MOVES(Level.INFO),
		NOT_SERVED(Level.WARN), STORE_DOWN(Level.ERROR), NODE_DOWN(Level.WARN), MIGRATION(Level.INFO),
		OPERATOR(Level.INFO);

		final Level level;

		Kind(Level level) {
			this.level = level;
		}

	}

	/**
	 * {@code WARN} if some shards or keys are not served, {@code ERROR} if none is.
	 */
	public enum Level {

		INFO, WARN, ERROR

	}

	/**
	 * Move of a shard.
	 *
	 * @param at when the move was seen, in milliseconds since 1970
	 * @param from its former owner, or {@code ""}
	 * @param gap how long it had no owner, in milliseconds
	 * @param reason what the controller has recorded, or {@code ""}
	 */
	public record Move(long at, String shard, String from, String to, long gap, String reason) {

		Move withReason(String reason) {
			return new Move(this.at, this.shard, this.from, this.to, this.gap, reason);
		}

	}

	public record Details(TimelineEntry entry, List<Move> moves) {

	}

}
