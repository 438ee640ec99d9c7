package dev.sm.internal.cache;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Settings for loading missing values.
 *
 * @param deadline how long the lease of a load lasts. If the loading instance does not
 * renew it in that time, another instance takes over
 * @param negativeTtl how long to remember that the loader returned no value, or
 * {@code null} to disable negative caching
 */
public record LoadSettings(Duration deadline, @Nullable Duration negativeTtl) {

}
