package dev.sm.autoconfigure.properties;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Methods with {@code @ShardScheduled}.
 *
 * @param enabled Whether this instance starts scheduled runs. Requested runs always
 * start. If false, single jobs run on other instances, and jobs for each shard become
 * overdue for the shards that this instance owns.
 */
public record JobsProperties(@DefaultValue("true") boolean enabled) {
}
