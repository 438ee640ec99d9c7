package dev.sm.internal.ownership.document;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.coordination.Keys;
import dev.sm.internal.ownership.planner.Plan;

/**
 * Document {@code report}: the reasons why shards have their owners, or none. It is meant
 * for operators; sm bases no decision on it.
 */
public record ReportDocument(Map<String, String> reasons) {

	static final int MAX_REASONS = 500;

	private static final int MAX_REASON_LENGTH = 300;

	public ReportDocument {
		reasons = Collections.unmodifiableMap(new TreeMap<>(reasons));
	}

	/**
	 * Creates a report with as many reasons as fit. Shards without an owner come first,
	 * then shards that should move or are overloaded, then shards that have moved.
	 * @param refused why shards cannot go to their planned owners
	 */
	public static ReportDocument of(Plan plan, Map<String, String> refused, Map<String, String> moved) {
		Map<String, String> kept = new TreeMap<>();
		for (Map<String, String> reasons : List.of(refused, plan.unplaced(), plan.notes(), plan.hot(), moved)) {
			reasons.forEach((shard, reason) -> {
				if (kept.containsKey(shard) || kept.size() < MAX_REASONS) {
					kept.merge(shard, reason, (first, second) -> first + "; " + second);
				}
			});
		}
		kept.replaceAll((shard, reason) -> DocumentCodec
			.truncateReason(reason.substring(0, Math.min(MAX_REASON_LENGTH, reason.length()))));
		return new ReportDocument(firstThatFit(kept));
	}

	/** Leaves out the reasons that would make the document too large for the store. */
	private static Map<String, String> firstThatFit(Map<String, String> reasons) {
		Map<String, String> fitting = new TreeMap<>();
		int bytes = TabSeparatedFormat.VERSION.length();
		for (Map.Entry<String, String> entry : reasons.entrySet()) {
			bytes += bytes(entry.getKey(), entry.getValue());
			if (bytes > Keys.MAX_VALUE_BYTES) {
				break;
			}
			fitting.put(entry.getKey(), entry.getValue());
		}
		return fitting;
	}

	public String encode() {
		StringBuilder text = new StringBuilder(TabSeparatedFormat.VERSION);
		this.reasons.forEach((shard, reason) -> text.append('\n').append(TabSeparatedFormat.line(shard, reason)));
		return text.toString();
	}

	private static int bytes(String shard, String reason) {
		return TabSeparatedFormat.line(shard, reason).getBytes(StandardCharsets.UTF_8).length + 1;
	}

	public static ReportDocument decode(String text) {
		return DocumentCodec.read(text, (lines) -> {
			Map<String, String> reasons = new TreeMap<>();
			lines.subList(1, lines.size()).forEach((line) -> reasons.put(line.get(0), line.get(1)));
			return new ReportDocument(reasons);
		});
	}

}
