package dev.sm.internal.routing.forward;

import java.util.Optional;

import dev.sm.routing.ShardOwner;
import org.jspecify.annotations.Nullable;

/**
 * Decision about a request for a shard that this instance did not serve when the request
 * arrived: forward it, wait, or reject it.
 *
 * @param target the owner to forward it to, or {@code null}
 * @param refusal the HTTP status of the rejection after the waiting time
 * @param reason the reason why it cannot be forwarded, for operators
 */
record ForwardingDecision(@Nullable ShardOwner target, int refusal, String reason) {

	private static final int UNAVAILABLE = 503;

	private static final int LOOP_DETECTED = 508;

	/**
	 * Decides what to do with a request. Each hop needs a later epoch than the one
	 * before, so that requests cannot loop, whatever the instances know. An instance that
	 * knows less than the sender waits.
	 * @param owner the owner that this instance knows
	 * @param here whether this instance now serves the shard
	 * @param count how often the request was forwarded before it arrived here
	 * @param epoch the epoch of the ownership that the sender knew, or 0
	 * @param maxHops the maximum number of times that a request is forwarded
	 * @param failed the owner that is unreachable, or {@code null}
	 */
	static ForwardingDecision of(String shardId, Optional<ShardOwner> owner, boolean here, String self, int count,
			long epoch, int maxHops, @Nullable ShardOwner failed) {
		if (owner.isEmpty()) {
			return waiting("shard " + shardId + " currently has no owner");
		}
		ShardOwner known = owner.get();
		boolean own = known.participantId().equals(self);
		if (own && !here) {
			return waiting("shard " + shardId + " is moving to or from this instance");
		}
		if (!own && known.epoch() <= epoch) {
			return waiting("this instance does not know yet that it owns shard " + shardId);
		}
		if (failed != null && failed.epoch() == known.epoch() && failed.participantId().equals(known.participantId())) {
			return waiting("the owner of shard " + shardId + " did not respond");
		}
		if (known.address() == null) {
			return waiting("the owner of shard " + shardId + " has no address");
		}
		if (!own && count >= maxHops) {
			return new ForwardingDecision(null, LOOP_DETECTED,
					"the request for shard " + shardId + " was forwarded " + count + " times");
		}
		return new ForwardingDecision(known, UNAVAILABLE, "");
	}

	private static ForwardingDecision waiting(String reason) {
		return new ForwardingDecision(null, UNAVAILABLE, reason);
	}

}
