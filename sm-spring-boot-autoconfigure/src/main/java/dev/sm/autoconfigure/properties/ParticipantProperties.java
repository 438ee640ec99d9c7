package dev.sm.autoconfigure.properties;

import java.time.Duration;
import java.util.Set;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * This instance as a participant that can own shards.
 *
 * @param enabled Whether this instance can own shards. If not, it only routes requests.
 * @param id Unique id of this instance. By default the application's name and a random
 * part.
 * @param address Address at which other instances reach this one: a URI, a host, or a
 * host and port. Derived from the web server by default.
 * @param zone Zone of this instance, such as an availability zone.
 * @param weight Share of the shards relative to other instances, from 0 (none) to
 * 1000000.
 * @param maxShards Maximum number of shards of one service, 0 or more. Unlimited by
 * default.
 * @param tags Comma-separated tags of this instance. A shard is only assigned to
 * instances that have all its tags.
 * @param stopDelay Delay between readiness going down and the handoff of shards during
 * graceful shutdown, 0s or more. Must be less than
 * "spring.lifecycle.timeout-per-shutdown-phase".
 */
public record ParticipantProperties(@DefaultValue("true") boolean enabled, @Nullable String id,
		@Nullable String address, @DefaultValue("") String zone, @DefaultValue("1") double weight,
		@Nullable Integer maxShards, @DefaultValue Set<String> tags, @DefaultValue("0s") Duration stopDelay) {

}
