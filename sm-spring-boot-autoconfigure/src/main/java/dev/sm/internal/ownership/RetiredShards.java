package dev.sm.internal.ownership;

/**
 * The fixed shards of the time before their number last changed.
 *
 * @param count their number; 0 if it has never changed
 * @param lastEpoch no owner of them had a higher epoch, and all later owners have
 */
public record RetiredShards(int count, long lastEpoch) {

	public static final RetiredShards NONE = new RetiredShards(0, 0);

}
