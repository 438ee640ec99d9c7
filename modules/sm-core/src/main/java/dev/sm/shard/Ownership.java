package dev.sm.shard;

/**
 * Owner of a shard, with the epoch of the ownership.
 *
 * @param participantId the id of the instance that owns the shard
 * @param epoch the {@linkplain Shard#epoch() number of the ownership}
 */
public record Ownership(String participantId, long epoch) {

}
