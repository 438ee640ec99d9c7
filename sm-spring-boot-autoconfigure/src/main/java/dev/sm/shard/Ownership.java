package dev.sm.shard;

/**
 * Owner of a shard, with the epoch of the ownership.
 *
 * @param participantId the owner
 * @param epoch the fencing token of this ownership
 */
public record Ownership(String participantId, long epoch) {

}
