package dev.sm.internal.operations.event;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import dev.sm.internal.operations.event.TimelineEntry.Level;
import dev.sm.internal.operations.event.TimelineEntry.Move;

/**
 * Cause of shard moves, together with these moves, while it lasts and afterwards. Not
 * thread-safe.
 */
final class Cause {

	/** The maximum number of moves that are stored with one cause. */
	static final int MAX_MOVES = 200;

	private static final Pattern FAILED = Pattern.compile("failed \\d+ times: (.*?)(?:, \\w+=|}|$)");

	/** The maximum number of ids in a text. */
	private static final int MAX_NAMED = 3;

	final long number;

	final Kind kind;

	final String service;

	final String subject;

	final long at;

	private final List<Move> moves = new ArrayList<>();

	private final TreeSet<String> takers = new TreeSet<>();

	private String who = "";

	private String reason = "";

	private int total;

	private int done;

	private long gap;

	private long until;

	private long movedAt;

	private boolean left;

	private boolean told;

	private boolean resumed;

	Cause(long number, Kind kind, String service, String subject, long at) {
		this.number = number;
		this.kind = kind;
		this.service = service;
		this.subject = subject;
		this.at = at;
		this.movedAt = at;
	}

	Cause askedBy(String who) {
		this.who = who;
		return this;
	}

	Cause because(String reason) {
		this.reason = innermost(reason);
		return this;
	}

	/** Returns the message of the handler itself, which helps an operator most. */
	private static String innermost(String reason) {
		Matcher said = FAILED.matcher(reason);
		return said.find() ? said.group(1) : reason;
	}

	Cause of(int total) {
		this.total = total;
		return this;
	}

	void moved(Move move) {
		this.done++;
		this.movedAt = move.at();
		this.gap = Math.max(this.gap, move.gap());
		if (!move.to().isEmpty()) {
			this.takers.add(move.to());
		}
		if (this.moves.size() < MAX_MOVES) {
			this.moves.add(move);
		}
	}

	/** Notes that the participant has left for good. */
	void left() {
		this.left = true;
	}

	/** Notes that the participant takes shards again. */
	void resumed() {
		this.resumed = true;
	}

	boolean isQuiet(long now, long quiet) {
		return now - this.movedAt >= quiet;
	}

	boolean isOver() {
		return this.until != 0;
	}

	/** Whether it is reported when it starts, and again when it ends. */
	boolean isLoggedAtOnce() {
		boolean tells = !this.told && (this.kind == Kind.NOT_SERVED);
		this.told = this.told || tells;
		return tells;
	}

	boolean isDone() {
		return this.done >= this.total;
	}

	void end(long now) {
		if (this.until == 0) {
			this.until = Math.max(now, this.at + 1);
		}
	}

	/**
	 * Whether another cause is the same one, seen in another service of this application.
	 */
	boolean isSame(Cause other, long together) {
		boolean kind = this.kind == other.kind && (this.kind == Kind.JOINED || this.kind == Kind.LEAVING
				|| this.kind == Kind.LOST || this.kind == Kind.ELECTED);
		return kind && this.subject.equals(other.subject) && !this.service.equals(other.service)
				&& Math.abs(this.at - other.at) < together;
	}

	Cause copy() {
		Cause copy = new Cause(this.number, this.kind, this.service, this.subject, this.at);
		// ended, so that both have the same status
		copy.until = this.at;
		copy.add(this);
		return copy;
	}

	/** Adds the moves of another cause. */
	void add(Cause other) {
		this.moves.addAll(other.moves);
		this.takers.addAll(other.takers);
		this.who = this.who.isEmpty() ? other.who : this.who;
		this.reason = this.reason.isEmpty() ? other.reason : this.reason;
		this.total += other.total;
		this.done += other.done;
		this.gap = Math.max(this.gap, other.gap);
		this.until = (this.until == 0 || other.until == 0) ? 0 : Math.max(this.until, other.until);
		this.movedAt = Math.max(this.movedAt, other.movedAt);
		this.left |= other.left;
		this.resumed |= other.resumed;
	}

	/** Whether it can be a step of a rolling restart. */
	boolean isPartOfRestart() {
		return this.kind == Kind.JOINED || this.kind == Kind.ELECTED || this.kind == Kind.BALANCED
				|| this.kind == Kind.RESTART || this.kind == Kind.LEAVING && this.left;
	}

	List<Move> moves() {
		return this.moves;
	}

	TimelineEntry entry() {
		return new TimelineEntry(this.number, this.at, this.until, level(), this.service, this.subject, this.who,
				title(), text(), this.done, this.total, this.gap);
	}

	private Level level() {
		boolean bad = this.kind == Kind.LOST || this.kind == Kind.NOT_SERVED || this.kind == Kind.NODE_DOWN;
		return (this.kind == Kind.STORE_AWAY) ? Level.ERROR : bad ? Level.WARN : Level.INFO;
	}

	private String title() {
		return switch (this.kind) {
			case JOINED -> this.subject + " joined";
			case LEAVING -> this.left ? this.subject + " stopped"
					: (this.until == 0) ? "Draining " + this.subject : this.subject + " is drained";
			case LOST -> this.subject + " was lost";
			case BALANCED -> "Rebalanced " + this.service;
			case MOVED -> this.subject + " moved";
			case NOT_SERVED -> this.subject + " not served";
			case ELECTED -> this.subject + " is the controller";
			case STORE_AWAY -> "Coordination store does not respond";
			case NODE_DOWN -> "Node " + this.subject + " does not respond";
			case RESTART -> "Rolling restart";
			case MIGRATION, OPERATOR -> this.subject;
		};
	}

	private String text() {
		String took = (this.done == 0) ? "" : " in " + duration(Math.max(this.movedAt - this.at, 1));
		return switch (this.kind) {
			case JOINED -> (this.done == 0) ? (isOver() ? "Took no shards" : "Takes its shards")
					: "Took " + shards(this.done) + took;
			case LEAVING -> leaving(took);
			case LOST -> lost();
			case BALANCED -> shards(this.done) + " moved" + took + because();
			case RESTART -> this.total + " instances, " + Cause.shards(this.done) + " handed over" + took
					+ ((this.gap == 0) ? "" : ", none without an owner for more than " + duration(this.gap));
			case NOT_SERVED ->
				isOver() ? "Served again after " + duration(this.until - this.at) + because() : this.reason;
			case STORE_AWAY, NODE_DOWN ->
				isOver() ? "It responded again after " + duration(this.until - this.at) : this.reason;
			case MOVED, ELECTED, MIGRATION, OPERATOR -> this.reason;
		};
	}

	private String leaving(String took) {
		if (this.resumed) {
			return "Takes shards again, after it handed over " + this.done;
		}
		if (this.total == 0) {
			return "It had no shards";
		}
		return isDone() ? "Handed over its " + shards(this.done) + took + (this.left ? "" : ". It can be stopped now")
				: "Handed over " + this.done + " of " + shards(this.total)
						+ (this.left ? " before it stopped; the others had no owner for " + duration(this.gap) : "");
	}

	private String lost() {
		String ended = "Its session ended. ";
		if (this.total == 0) {
			return ended + "It had no shards";
		}
		String went = isDone() ? shards(this.done) : this.done + " of " + shards(this.total);
		return ended + went + " went to "
				+ ((this.takers.size() == 1) ? this.takers.first() : this.takers.size() + " others")
				+ ((this.done == 0) ? "" : " and had no owner for " + duration(this.gap));
	}

	private String because() {
		return this.reason.isEmpty() ? "" : ": " + this.reason;
	}

	static String shards(int count) {
		return String.format(Locale.ROOT, "%,d %s", count, (count == 1) ? "shard" : "shards");
	}

	/**
	 * Lists shards: all if they are few, else the first ones and the number of the
	 * others.
	 */
	static String names(String service, Collection<String> ids) {
		List<String> first = ids.stream().limit(MAX_NAMED).toList();
		int more = ids.size() - first.size();
		String names = (more > 0) ? String.join(", ", first) + String.format(Locale.ROOT, " and %,d more", more)
				: (first.size() == 1) ? first.get(0)
						: String.join(", ", first.subList(0, first.size() - 1)) + " and " + first.get(first.size() - 1);
		return service + " " + names;
	}

	static String duration(long millis) {
		if (millis < 9_950) {
			return String.format(Locale.ROOT, "%.1f s", Math.max(millis, 100) / 1000.0);
		}
		long seconds = Math.round(millis / 1000.0);
		return (seconds < 120) ? seconds + " s"
				: (seconds < 7200) ? Math.round(seconds / 60.0) + " min" : Math.round(seconds / 3600.0) + " h";
	}

	/** Kind of a cause. */
	enum Kind {

		/** A participant has joined. */
		JOINED,

		/** A participant hands off its shards. */
		LEAVING,

		/** A participant's session expired while it had shards. */
		LOST,

		/** Participants were restarted one after the other. */
		RESTART,

		/** Shards moved for load balancing. */
		BALANCED,

		/** An operator moved a shard. */
		MOVED,

		/** Shards have no owner, or their handler fails. */
		NOT_SERVED,

		/** Another participant has become the controller. */
		ELECTED,

		/**
		 * This instance has no session, because the coordination store is unavailable.
		 */
		STORE_AWAY,

		/** A cache node does not respond. */
		NODE_DOWN,

		/** The nodes or weights of a pool change. */
		MIGRATION,

		/** An operator has requested another operation. */
		OPERATOR

	}

}
