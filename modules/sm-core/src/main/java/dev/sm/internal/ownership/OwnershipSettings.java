package dev.sm.internal.ownership;

import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

import org.jspecify.annotations.Nullable;

/**
 * Settings of this instance as a participant, for all its services. Immutable.
 *
 * @param prefix the key prefix for all data in the coordination store, such as {@code
 * /sm}
 * @param fenceSuffix what follows the name of a service in fences, or {@code ""}
 * @param application the application; it owns shards only of services that belong to it
 * @param participantId identifies this instance: one path segment, different on every
 * instance
 * @param address the address for requests to its shards, or {@code null} if it serves
 * none
 * @param zone the zone that it runs in, or {@code ""}
 * @param weight its share relative to other participants; with 0 it holds nothing
 * @param maxShards the maximum number of shards of one service that it may hold, or
 * {@code null} for no limit
 * @param tags its tags, for shards that require them
 * @param participates whether it can hold shards and compute the assignment; otherwise it
 * only observes, routes, and accepts requests of operators
 * @param requestTimeout how long a request about shards may wait for the store
 */
public record OwnershipSettings(String prefix, String fenceSuffix, Application application, String participantId,
		@Nullable URI address, String zone, double weight, @Nullable Integer maxShards, Set<String> tags,
		boolean participates, Duration sessionTtl, Duration requestTimeout) {

	public OwnershipSettings {
		tags = Collections.unmodifiableSet(new TreeSet<>(tags));
	}

	public OwnershipSettings withAddress(@Nullable URI address) {
		return new OwnershipSettings(this.prefix, this.fenceSuffix, this.application, this.participantId, address,
				this.zone, this.weight, this.maxShards, this.tags, this.participates, this.sessionTtl,
				this.requestTimeout);
	}

}
