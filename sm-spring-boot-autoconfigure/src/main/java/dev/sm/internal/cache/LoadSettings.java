package dev.sm.internal.cache;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Settings for loading missing values. By default, a value is loaded only when it is
 * absent, and no metadata is stored with it.
 *
 * @param deadline the time after which another instance may take over a load, and the
 * longest time that callers wait for it
 * @param staleTtl how long a loaded value may still be read after its TTL, while it is
 * reloaded in the background; zero to disable
 * @param earlyRefresh how eagerly a value is reloaded before it expires: the closer its
 * expiry and the longer its load takes, the more likely. 0 disables it, 1 is usual, more
 * is earlier (XFetch, by Vattani, Chierichetti and Lowenstein, "Optimal Probabilistic
 * Cache Stampede Prevention", VLDB 2015)
 * @param negativeTtl how long to remember that the loader returned no value, or {@code
 * null} to disable negative caching
 */
public record LoadSettings(Duration deadline, Duration staleTtl, double earlyRefresh, @Nullable Duration negativeTtl) {

	/** Whether metadata is stored with loaded values. */
	public boolean storesMetadata() {
		return !this.staleTtl.isZero() || this.earlyRefresh > 0;
	}

}
