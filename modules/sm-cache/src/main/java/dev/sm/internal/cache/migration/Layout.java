package dev.sm.internal.cache.migration;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.internal.cache.PoolSettings;
import org.jspecify.annotations.Nullable;

/**
 * Layout of a pool's keys before or after a migration: the weights of its nodes, and the
 * continuum if the store names one. Immutable.
 *
 * @param weights the weight of each node by id
 * @param algorithm the name of the continuum algorithm, or {@code null} for the
 * configured continuum, with its hash and its hash tag
 * @param hash its hash function, or {@code null} for the algorithm's default
 * @param hashTag its hash tag; empty or {@code null} for none
 */
public record Layout(Map<String, Integer> weights, @Nullable String algorithm, @Nullable String hash,
		@Nullable String hashTag) {

	public Layout {
		weights = Collections.unmodifiableMap(new TreeMap<>(weights));
	}

	/** Creates a layout on the configured continuum. */
	Layout(Map<String, Integer> weights) {
		this(weights, null, null, null);
	}

	/**
	 * Returns a layout that names the continuum of the given settings, and so no longer
	 * depends on the configured one.
	 */
	public static Layout of(PoolSettings settings, Map<String, Integer> weights) {
		return new Layout(weights, settings.placement().algorithm(), settings.placement().hash(),
				settings.placement().hashTag());
	}

	/** Returns a layout with other weights on the same continuum. */
	public Layout withWeights(Map<String, Integer> others) {
		return new Layout(others, this.algorithm, this.hash, this.hashTag);
	}

	/** Returns the settings with the continuum of this layout. */
	public PoolSettings apply(PoolSettings settings) {
		return (this.algorithm != null) ? settings.withContinuum(this.algorithm, this.hash, this.hashTag) : settings;
	}

}
