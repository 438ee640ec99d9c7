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

	final long atEpochMillis;

	/** The first moves, by shard. */
	final Map<String, Move> moves = new LinkedHashMap<>();

	String who = "";

	int done;

	int total;

	long gapMillis;

	/** When {@link #done} last changed. */
	long progressAtEpochMillis;

	private String title = "";

	private String text = "";

	private long untilEpochMillis;

	Activity(long number, Kind kind, String service, String subject, long atEpochMillis) {
		this.number = number;
		this.kind = kind;
		this.service = service;
		this.subject = subject;
		this.atEpochMillis = atEpochMillis;
		this.progressAtEpochMillis = atEpochMillis;
	}

	Activity describe(String title, String text) {
		this.title = title;
		this.text = text;
		return this;
	}

	void add(Move move) {
		this.done++;
		this.progressAtEpochMillis = move.at();
		this.gapMillis = Math.max(this.gapMillis, move.gap());
		if (this.moves.size() < MAX_MOVES) {
			this.moves.put(move.shard(), move);
		}
	}

	void end(long nowEpochMillis) {
		this.untilEpochMillis = nowEpochMillis;
	}

	void end(long nowEpochMillis, String text) {
		this.text = text;
		end(nowEpochMillis);
	}

	TimelineEntry entry() {
		return new TimelineEntry(this.number, this.kind, this.atEpochMillis, this.untilEpochMillis, this.kind.level,
				this.service, this.subject, this.who, this.title, this.text, this.done, this.total, this.gapMillis);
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
