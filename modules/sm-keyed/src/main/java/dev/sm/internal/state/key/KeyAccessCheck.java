package dev.sm.internal.state.key;

import java.util.Set;

import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.shard.Shard;

import org.springframework.util.Assert;

/**
 * Checks that a state's key is used only on a thread that is running for the key's shard,
 * such as in a keyed method. It is not enough that this instance happens to hold that
 * shard: such code would work with one instance, and fail with ten. Error messages never
 * include the key, because keys may be secrets. Thread-safe.
 */
public final class KeyAccessCheck {

	private final String subject;

	private final String service;

	private final boolean namedShards;

	private final Set<String> services;

	/**
	 * @param subject what error messages call the thing that was used, such as "State"
	 * @param namedShards true if the service has named shards, where the only key of a
	 * shard is its id; false if keys are hashed to a fixed number of shards
	 * @param services all services that can have states. A shard of any other service
	 * belongs to a single job
	 */
	public KeyAccessCheck(String subject, String service, boolean namedShards, Set<String> services) {
		this.subject = subject;
		this.service = service;
		this.namedShards = namedShards;
		this.services = services;
	}

	/**
	 * Returns the shard that this thread is running for. Throws if there is none, if the
	 * key belongs to another shard, or if this instance no longer holds the shard.
	 * @param state the name of the state, for error messages
	 */
	public Shard requireShard(String state, String key) {
		Assert.notNull(key, "The key of a keyed state must not be null");
		// Guarantee S4: check the shard of this thread, and not whether this instance
		// holds the key's shard. A single instance holds all shards, so a mistake would
		// otherwise appear only with several instances.
		Shard shard = CurrentShard.get();
		if (shard == null) {
			throw misuse(state, "on a thread that runs for no shard. Use it in a method with a @ShardKey parameter, "
					+ "and call that method from another bean, because a call through 'this' is not routed");
		}
		if (!this.services.contains(shard.service())) {
			throw misuse(state, "in a single job, which runs for no key. Let the job call a method with a "
					+ "@ShardKey parameter. scan() finds the keys");
		}
		if (!shard.service().equals(this.service)) {
			throw misuse(state, "for a shard of service '" + shard.service() + "', but it belongs to service '"
					+ this.service + "'. Declare it with forService(\"" + shard.service() + "\")");
		}
		boolean ownsKey = this.namedShards ? shard.id().equals(key) : ManagedShard.of(shard).contains(key);
		if (!ownsKey) {
			throw misuse(state, "for shard '" + shard.id() + "' with a key of another shard. "
					+ (this.namedShards ? "Use the id of the shard as the key"
							: "Use the key of the call or message as it is. For another key, send it a message, "
									+ "or call a method with @ShardKey outside a transaction"));
		}
		shard.requireHeld();
		return shard;
	}

	/** Returns the error for a state that was used where it must not be. */
	private IllegalStateException misuse(String state, String where) {
		return new IllegalStateException(this.subject + " '" + state + "' was used " + where);
	}

}
