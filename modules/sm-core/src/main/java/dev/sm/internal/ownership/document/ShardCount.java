package dev.sm.internal.ownership.document;

import java.util.List;

import dev.sm.internal.ownership.RetiredShards;
import dev.sm.internal.ownership.ServiceSettings;
import org.jspecify.annotations.Nullable;

/**
 * Document {@code count}: the number of fixed shards that is in effect. All instances use
 * it, even if they are configured with another, so that they map each key to the same
 * shard.
 *
 * @param next the number that replaces it once no participant holds a fixed shard any
 * longer, or {@code null}
 * @param retired the shards before the last change
 */
public record ShardCount(int count, @Nullable Integer next, RetiredShards retired) {

	private static final String RETIRED = "retired";

	public ShardCount(int count, @Nullable Integer next) {
		this(count, next, RetiredShards.NONE);
	}

	public ShardCount {
		check(count);
		if (next != null) {
			check(next);
		}
	}

	private static void check(int count) {
		if (count < 0 || count > ServiceSettings.MAX_COUNT) {
			throw new CorruptDocumentException("the number of fixed shards must be between 0 and "
					+ ServiceSettings.MAX_COUNT + " (was " + count + ")");
		}
	}

	/** Returns how many fixed shards may have an owner: none while the number changes. */
	public int assignable() {
		return (this.next != null) ? 0 : this.count;
	}

	/** Whether a shard must be dropped because the number changes. */
	public boolean drops(String shard) {
		return this.next != null && isFixed(shard, Math.max(this.count, this.next));
	}

	/**
	 * Whether an id is that of a fixed shard.
	 * @return whether it is a number from 0 to {@code count - 1}
	 */
	public static boolean isFixed(String shard, int count) {
		boolean leadingZero = shard.length() > 1 && shard.charAt(0) == '0';
		if (shard.isEmpty() || shard.length() > 6 || leadingZero) {
			return false;
		}
		for (int i = 0; i < shard.length(); i++) {
			if (shard.charAt(i) < '0' || shard.charAt(i) > '9') {
				return false;
			}
		}
		return Integer.parseInt(shard) < count;
	}

	public String encode() {
		String text = (this.next != null) ? TabSeparatedFormat.line(TabSeparatedFormat.VERSION, this.count, this.next)
				: TabSeparatedFormat.line(TabSeparatedFormat.VERSION, this.count);
		return this.retired.equals(RetiredShards.NONE) ? text
				: text + "\n" + TabSeparatedFormat.line(RETIRED, this.retired.count(), this.retired.lastEpoch());
	}

	public static ShardCount decode(String text) {
		return DocumentCodec.read(text, (lines) -> {
			List<String> fields = lines.get(0);
			RetiredShards retired = (lines.size() > 1 && lines.get(1).get(0).equals(RETIRED))
					? new RetiredShards(Integer.parseInt(lines.get(1).get(1)), Long.parseLong(lines.get(1).get(2)))
					: RetiredShards.NONE;
			return new ShardCount(Integer.parseInt(fields.get(1)),
					(fields.size() > 2) ? Integer.valueOf(fields.get(2)) : null, retired);
		});
	}

}
