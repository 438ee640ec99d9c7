package dev.sm.internal.state;

import java.util.Set;

import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.shard.Shard;

import org.springframework.util.Assert;

/**
 * The rule for where the keys of a service may be used: on a thread that runs for their
 * shard. It does not ask which shards this instance holds, so one instance behaves as ten
 * do. Its messages name no key, because keys may be secrets. Thread-safe.
 */
final class KeyOwners {

	private final String service;

	private final boolean named;

	private final Set<String> services;

	/**
	 * @param named whether a key is the id of its shard
	 * @param services the services that can have states
	 */
	KeyOwners(String service, boolean named, Set<String> services) {
		this.service = service;
		this.named = named;
		this.services = services;
	}

	/** Returns the shard of a key, if this thread runs for it and it is held. */
	Shard require(String state, String key) {
		Assert.notNull(key, "The key of a keyed state must not be null");
		Shard shard = CurrentShard.get();
		if (shard == null) {
			throw misplaced(state, "on a thread that runs for no shard. Use it in a method with a @ShardKey parameter, "
					+ "and call that method from another bean, because a call through 'this' is not routed");
		}
		if (!this.services.contains(shard.service())) {
			throw misplaced(state, "in a single job, which runs for no key. Let the job call a method with a "
					+ "@ShardKey parameter. scan() finds the keys");
		}
		if (!shard.service().equals(this.service)) {
			throw misplaced(state, "for a shard of service '" + shard.service() + "', but it belongs to service '"
					+ this.service + "'. Declare it with forService(\"" + shard.service() + "\")");
		}
		if (!owns(shard, key)) {
			throw misplaced(state, "for shard '" + shard.id() + "' with a key of another shard. "
					+ (this.named ? "Use the id of the shard as the key"
							: "Use the key of the call or message as it is. For another key, send it a message, "
									+ "or call a method with @ShardKey outside a transaction"));
		}
		shard.requireHeld();
		return shard;
	}

	private boolean owns(Shard shard, String key) {
		return this.named ? shard.id().equals(key) : ManagedShard.of(shard).contains(key);
	}

	private static IllegalStateException misplaced(String state, String where) {
		return new IllegalStateException("State '" + state + "' was used " + where);
	}

}
