package dev.sm.internal.cache;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Settings for loading missing values.
 *
 * @param deadline the term of a load's lease, after which another instance takes over
 * unless it is renewed
 * @param negativeTtl how long to remember that the loader returned no value, or {@code
 * null} to disable negative caching
 */
public record LoadSettings(Duration deadline, @Nullable Duration negativeTtl) {

}
