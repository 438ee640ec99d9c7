package dev.sm.internal.call;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.ShardLifecycleInterceptor;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * The shards for which this instance runs calls. A shard is served from the end of its
 * handler's add until the start of its drop. Before a planned drop, running calls get
 * time to finish, while new ones are turned away and retry at the next owner.
 * Thread-safe.
 */
public final class ServedShards implements ShardLifecycleInterceptor {

	private final Map<Id, ManagedShard> shards = new ConcurrentHashMap<>();

	private final Map<String, Duration> drainTimeouts;

	/**
	 * @param drainTimeouts how long a drop waits for running calls, for each service that
	 * has keyed methods
	 */
	public ServedShards(Map<String, Duration> drainTimeouts) {
		this.drainTimeouts = Map.copyOf(drainTimeouts);
	}

	@Override
	public void intercept(Event event, Shard shard, Call call) throws Exception {
		Duration drainTimeout = this.drainTimeouts.get(shard.service());
		if (drainTimeout == null) {
			call.proceed();
			return;
		}
		Id id = new Id(shard.service(), shard.id());
		ManagedShard leaving = (event == Event.DROP) ? this.shards.get(id) : null;
		if (leaving != null) {
			// Guarantee O5: in a planned handoff, running calls get time to finish, and
			// new calls are rejected so that they wait for the next owner. Otherwise each
			// handoff would fail the running calls with an unknown outcome.
			Futures.await(leaving.calls().drain(), leaving.isValid() ? drainTimeout : Duration.ZERO);
			leaving.calls().revoke();
			this.shards.remove(id, leaving);
		}
		call.proceed();
		if (event == Event.ADD) {
			ManagedShard added = ManagedShard.of(shard);
			added.added().thenRun(() -> this.shards.put(id, added));
		}
	}

	/** Returns a shard that is served or draining, or else {@code null}. */
	public @Nullable ManagedShard find(String service, String shardId) {
		return this.shards.get(new Id(service, shardId));
	}

	private record Id(String service, String shardId) {
	}

}
