package dev.sm.internal.routing.forward;

import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

import dev.sm.routing.ShardOwner;
import dev.sm.routing.ShardRouter;
import org.apache.hc.core5.http.Method;
import org.jspecify.annotations.Nullable;

/**
 * Resolver of the key of a request to its service, its shard and the owner.
 *
 * @param router the router of the application's own service
 * @param counts the configured number of fixed shards, by service
 * @param shards whether a service has a shard, or none is known yet
 * @param presence whether a participant of a service is there
 * @param beforeUse gets each target; a test waits there for its shard
 */
public record TargetResolver(String participantId, String service, ShardRouter router, Map<String, Integer> counts,
		BiPredicate<String, String> shards, BiFunction<String, String, Presence> presence, Consumer<Target> beforeUse) {

	static final String UNKNOWN = "there is no shard with this id";

	/** Returns the target shard of a request. */
	public Target target(KeyRoute.Found found) {
		KeyRoute route = found.route();
		String name = route.service().isEmpty() ? this.service : route.service();
		ShardRouter router = route.service().isEmpty() ? this.router : this.router.forService(name);
		// without fixed shards, a key can only be the id of a shard
		boolean named = !route.shardId() && router.fixedShards().orElse(this.counts.getOrDefault(name, 0)) == 0;
		Target target = new Target(named ? new KeyRoute(route.service(), route.key(), true, route.standbys(),
				route.idempotencyKey(), route.place()) : route, name, router, found.key());
		this.beforeUse.accept(target);
		return target;
	}

	/** Whether the shards are known, and the target is none of them. */
	boolean isUnknown(Target target) {
		return target.route.shardId() && target.owner().isEmpty() && !this.shards.test(target.service, target.key);
	}

	/**
	 * Whether this participant may serve a request as a standby, which only answers
	 * reads.
	 * @param read the value of {@link ShardHeaders#READ}, or {@code null}
	 */
	public boolean isStandby(Target target, String method, @Nullable String read) {
		return target.route.standbys() && ShardHeaders.READ_STANDBY.equals(read) && Method.isSafe(method)
				&& target.router.ownersOf(target.shardId())
					.stream()
					.anyMatch((owner) -> owner.role() == ShardOwner.Role.STANDBY
							&& owner.participantId().equals(this.participantId));
	}

	int count(Target target) {
		return target.router.fixedShards().orElse(this.counts.getOrDefault(target.service, 0));
	}

	/** Whether a participant is there. */
	public enum Presence {

		/** It has a session. */
		LIVE,

		/** It has a session, and hands off its shards. */
		LEAVING,

		/** It has no session. */
		GONE

	}

	/**
	 * Target shard of a request. It may change with the number of fixed shards while the
	 * request waits.
	 *
	 * @param service the service that the shard belongs to
	 * @param key the key, or the id of the shard
	 */
	public record Target(KeyRoute route, String service, ShardRouter router, String key) {

		/** Returns the shard of the key. */
		public String shardId() {
			return this.route.shardId() ? this.key : this.router.shardFor(this.key);
		}

		/** Whether another target is the same shard. */
		public boolean isSame(Target other) {
			return this.service.equals(other.service) && shardId().equals(other.shardId());
		}

		Optional<ShardOwner> owner() {
			return this.router.ownerOf(shardId());
		}

	}

}
