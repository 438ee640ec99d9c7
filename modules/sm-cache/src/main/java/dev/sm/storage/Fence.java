package dev.sm.storage;

/**
 * Says for which ownership of a shard a command is sent. The scope names the shard, and
 * the epoch grows with each new owner. A node that has seen a higher epoch of the same
 * scope rejects the command, because it comes from a former owner.
 *
 * @param scope the owned resource: the service and the shard, as in {@code orders/17}
 * @param epoch the epoch of the ownership: 1 to 2<sup>53</sup>
 */
public record Fence(String scope, long epoch) {

	/** The maximum epoch that every type of node compares exactly. */
	public static final long MAX_EPOCH = 1L << 53;

	public Fence {
		if (scope.isEmpty()) {
			throw new IllegalArgumentException("'scope' of a fence must not be empty");
		}
		if (epoch < 1 || epoch > MAX_EPOCH) {
			throw new IllegalArgumentException(
					"'epoch' of fence '" + scope + "' must be between 1 and 2^53 (was " + epoch + ")");
		}
	}

}
