package dev.sm.routing;

import java.net.URI;

import org.jspecify.annotations.Nullable;

/**
 * Owner or standby of a shard, with its address.
 *
 * @param shardId the shard
 * @param participantId the participant
 * @param address the address for requests, or {@code null} if the participant serves none
 * @param epoch the fencing token of the shard's ownership
 * @param role the role of the participant
 */
public record ShardOwner(String shardId, String participantId, @Nullable URI address, long epoch, Role role) {

	/** Role of a participant for a shard. */
	public enum Role {

		/** The participant owns the shard. */
		OWNER,

		/** The participant keeps a warm copy of the shard. */
		STANDBY

	}

}
