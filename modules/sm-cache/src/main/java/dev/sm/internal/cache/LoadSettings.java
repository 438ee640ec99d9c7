package dev.sm.internal.cache;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Settings for loading missing values.
 *
 * @param deadline how long callers wait for the load of another. After that time, another
 * caller may load the key and store its value
 * @param negativeTtl how long to remember that the loader returned no value, or
 * {@code null} to disable negative caching
 */
public record LoadSettings(Duration deadline, @Nullable Duration negativeTtl) {

}
