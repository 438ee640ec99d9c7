package dev.sm.internal.ownership;

/**
 * The fixed shards that a service had before their number last changed. The change has
 * mapped their keys to other shards, so fences must also lock out their former owners.
 *
 * @param count the former number of shards, or 0 if it has never changed
 * @param lastEpoch the last epoch before the change. All owners since then have higher
 * epochs
 */
public record RetiredShards(int count, long lastEpoch) {

	public static final RetiredShards NONE = new RetiredShards(0, 0);

}
