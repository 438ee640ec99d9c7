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

	/** The maximum of {@code earlyRefresh}. */
	public static final double MAX_EARLY_REFRESH = 100;

	/**
	 * The default settings: a deadline of ten seconds, and all other features disabled.
	 */
	public static final LoadSettings DEFAULT = within(Duration.ofSeconds(10));

	/**
	 * Returns settings with a deadline, and all other features disabled.
	 * @param deadline how long a load may take
	 */
	public static LoadSettings within(Duration deadline) {
		return new LoadSettings(deadline, Duration.ZERO, 0, null);
	}

	/** Whether metadata is stored with loaded values. */
	public boolean notes() {
		return !this.staleTtl.isZero() || this.earlyRefresh > 0;
	}

}
