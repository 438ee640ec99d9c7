package dev.sm.internal.operations.event;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

import dev.sm.internal.operations.event.TimelineEntry.Kind;
import dev.sm.internal.operations.event.TimelineEntry.Move;

/**
 * Mutable form of a {@link TimelineEntry}. Guarded by the lock of its {@link Timeline}.
 */
final class Activity {

	private static final int MAX_MOVES = 200;

	final long number;

	final Kind kind;

	final String service;

	final String subject;

	final long at;

	/** The first moves, by shard. */
	final Map<String, Move> moves = new LinkedHashMap<>();

	String who = "";

	int done;

	int total;

	long gap;

	/** When {@link #done} last changed. */
	long progressAt;

	private String title = "";

	private String text = "";

	private long until;

	Activity(long number, Kind kind, String service, String subject, long at) {
		this.number = number;
		this.kind = kind;
		this.service = service;
		this.subject = subject;
		this.at = at;
		this.progressAt = at;
	}

	Activity describe(String title, String text) {
		this.title = title;
		this.text = text;
		return this;
	}

	void add(Move move) {
		this.done++;
		this.progressAt = move.at();
		this.gap = Math.max(this.gap, move.gap());
		if (this.moves.size() < MAX_MOVES) {
			this.moves.put(move.shard(), move);
		}
	}

	void end(long now) {
		this.until = now;
	}

	void end(long now, String text) {
		this.text = text;
		end(now);
	}

	TimelineEntry entry() {
		return new TimelineEntry(this.number, this.kind, this.at, this.until, this.kind.level, this.service,
				this.subject, this.who, this.title, this.text, this.done, this.total, this.gap);
	}

	static String shards(int count) {
		return String.format(Locale.ROOT, "%,d %s", count, (count == 1) ? "shard" : "shards");
	}

	static String duration(long millis) {
		if (millis < 9_950) {
			return String.format(Locale.ROOT, "%.1f s", Math.max(millis, 100) / 1000.0);
		}
		long seconds = Math.round(millis / 1000.0);
		if (seconds < 120) {
			return seconds + " s";
		}
		if (seconds < 7200) {
			return Math.round(seconds / 60.0) + " min";
		}
		return Math.round(seconds / 3600.0) + " h";
	}

}
