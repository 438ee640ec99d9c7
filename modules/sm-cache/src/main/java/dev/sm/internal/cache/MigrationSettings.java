package dev.sm.internal.cache;

import dev.sm.internal.cache.PoolSettings.MigrationFence;
import dev.sm.internal.cache.PoolSettings.OnChange;
import org.jspecify.annotations.Nullable;

/**
 * Settings for the migrations of a sharded pool. Immutable.
 *
 * @param onChange what to do if the stored weights differ from the configured ones
 * @param rate the maximum number of keys that a migration moves per second, or
 * {@code null} for no limit
 * @param fence the protection against late commands of an earlier migration phase
 */
public record MigrationSettings(OnChange onChange, @Nullable Integer rate, MigrationFence fence) {

}
