package dev.sm.internal.cache.migration;

import org.jspecify.annotations.Nullable;

/**
 * How far the copying of keys has come. The controller writes it to the coordination
 * store, so that every instance can report it.
 *
 * @param moved the number of keys that have moved
 * @param remaining the number of keys that have yet to move, or {@code null} while it is
 * unknown
 * @param clean whether no key is left on any old node
 * @param problem the problem that blocks the migration, for operators, or {@code null}
 */
public record CopyProgress(long migrationId, long moved, @Nullable Long remaining, boolean clean,
		@Nullable String problem) {

	private static final String HEADER = "sm-progress 1";

	/**
	 * Turns an estimate of 0 remaining keys into "unknown". Operators end a migration
	 * when they see 0, so it must not appear before scans have proved it.
	 */
	public CopyProgress {
		remaining = (!clean && remaining != null && remaining == 0) ? null : remaining;
	}

	public static CopyProgress none(long migrationId) {
		return new CopyProgress(migrationId, 0, null, false, null);
	}

	String format() {
		String remainingLine = (this.remaining != null) ? this.remaining.toString() : "-";
		String problemLine = (this.problem != null) ? this.problem.replaceAll("\\s+", " ") : "";
		return HEADER + "\n" + this.migrationId + "\n" + this.moved + "\n" + remainingLine + "\n" + this.clean + "\n"
				+ problemLine + "\n";
	}

	/** Parses the text; an invalid one counts as no progress. */
	public static CopyProgress parse(String text) {
		String[] lines = text.split("\n", -1);
		if (lines.length < 6 || !HEADER.equals(lines[0]) || !lines[1].matches("[0-9]{1,16}")
				|| !lines[2].matches("[0-9]{1,18}") || !lines[3].matches("-|[0-9]{1,18}")) {
			return none(0);
		}
		Long remaining = "-".equals(lines[3]) ? null : Long.valueOf(lines[3]);
		String problem = lines[5].isEmpty() ? null : lines[5];
		return new CopyProgress(Long.parseLong(lines[1]), Long.parseLong(lines[2]), remaining,
				Boolean.parseBoolean(lines[4]), problem);
	}

}
