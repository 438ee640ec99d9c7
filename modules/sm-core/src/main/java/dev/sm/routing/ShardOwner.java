package dev.sm.routing;

import java.net.URI;

import org.jspecify.annotations.Nullable;

/**
 * Owner of a shard, with its address.
 *
 * @param shardId the shard
 * @param participantId the id of the instance that owns it
 * @param address the address for requests, or {@code null} if the instance serves none
 * @param epoch the {@linkplain dev.sm.shard.Shard#epoch() number of the ownership}
 */
public record ShardOwner(String shardId, String participantId, @Nullable URI address, long epoch) {
}
