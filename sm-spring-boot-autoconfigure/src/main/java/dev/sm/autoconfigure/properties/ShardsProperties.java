package dev.sm.autoconfigure.properties;

import java.net.URI;
import java.time.Duration;
import java.util.Map;

import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Shards of the application's service and of further services.
 *
 * @param count Number of fixed shards, from 0 to 100000. A key belongs to one of them.
 * With 0, all shards are added at runtime.
 * @param ownership Whether instances release their shards (exclusive) or keep them
 * (affinity) while the coordination store is unavailable.
 * @param handlerTimeout Maximum time of one call of a shard handler, 1ms or more.
 * @param onDropTimeout What to do when the drop method exceeds the handler timeout: hand
 * the shard over anyway (fence), wait for the method, or end this instance's session
 * (exit).
 * @param refreshInterval Interval at which the controller asks handlers for their shards
 * (@ShardIds), 1ms or more.
 * @param maxRemoval Maximum share of the shards that one result of a handler (@ShardIds)
 * may remove, from 0 to 1. Removing up to ten shards is always allowed, but not the last
 * one.
 * @param stateStore Where to keep the state of shards when all instances stop: 'database'
 * for the application's database, a shared directory such as '/var/lib/carts', or the
 * name of a cache pool. Without it, the state is lost when the last instance stops.
 * @param snapshotInterval Interval at which the state of owned shards is saved in the
 * state store (@OnShardSnapshot). With 0s, it is saved only when the last instance stops.
 * @param services Further services that this application takes part in, by name.
 * @param program External process that owns shards instead of a shard handler.
 */
public record ShardsProperties(@DefaultValue("64") int count, @DefaultValue("exclusive") OwnershipMode ownership,
		@DefaultValue("20s") Duration handlerTimeout, @DefaultValue("fence") DropTimeoutPolicy onDropTimeout,
		@DefaultValue("30s") Duration refreshInterval, @DefaultValue("0.5") double maxRemoval,
		@Nullable String stateStore, @DefaultValue("0s") Duration snapshotInterval,
		@DefaultValue Map<String, Service> services, @Nullable Program program) {

	/**
	 * Further service. The application's own settings are the defaults.
	 *
	 * @param count Number of fixed shards, from 0 to 100000. A key belongs to one of
	 * them. With 0, all shards are added at runtime.
	 * @param ownership Whether instances release their shards (exclusive) or keep them
	 * (affinity) while the coordination store is unavailable.
	 * @param handlerTimeout Maximum time of one call of a shard handler, 1ms or more.
	 * @param onDropTimeout What to do when the drop method exceeds the handler timeout:
	 * hand the shard over anyway (fence), wait for the method, or end this instance's
	 * session (exit).
	 * @param refreshInterval Interval at which the controller asks handlers for their
	 * shards (@ShardIds), 1ms or more.
	 * @param maxRemoval Maximum share of the shards that one result of a handler
	 * (@ShardIds) may remove, from 0 to 1. A result that would remove more is ignored.
	 * @param program External process that owns shards instead of a shard handler.
	 */
	public record Service(@Nullable Integer count, @Nullable OwnershipMode ownership, @Nullable Duration handlerTimeout,
			@Nullable DropTimeoutPolicy onDropTimeout, @Nullable Duration refreshInterval, @Nullable Double maxRemoval,
			@Nullable Program program) {

		/** A service that uses all settings of the application's own service. */
		public static final Service NONE = new Service(null, null, null, null, null, null, null);

		public Service withCount(int count) {
			return new Service(count, this.ownership, this.handlerTimeout, this.onDropTimeout, this.refreshInterval,
					this.maxRemoval, this.program);
		}

	}

	/**
	 * External process that sm calls over HTTP to add and drop shards.
	 *
	 * @param url URL of the process that owns the shards, such as
	 * 'http://127.0.0.1:9000'.
	 * @param remote Whether the process may run on another host.
	 */
	record Program(@Nullable URI url, @DefaultValue("false") boolean remote) {

	}

}
