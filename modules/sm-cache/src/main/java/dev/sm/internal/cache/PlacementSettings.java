package dev.sm.internal.cache;

import java.util.Objects;
import java.util.Set;

import org.jspecify.annotations.Nullable;

/**
 * Settings that decide on which node, and under which name, a key is stored. Immutable.
 *
 * @param algorithm the name of the continuum algorithm, which places keys
 * @param hash the hash function, for algorithms that accept one, or {@code null} for
 * their default
 * @param hashTag two characters that enclose the part of a key that is hashed, empty for
 * none, or {@code null} for the algorithm's default: <code>{}</code>, as in Redis
 * Cluster, for {@code weighted}, {@code jump} and {@code redis-cluster}, otherwise none
 * @param keyPrefix the prefix of every stored key; may be empty
 * @param ownsAllKeys whether the nodes are declared to hold no keys of others
 */
public record PlacementSettings(String algorithm, @Nullable String hash, @Nullable String hashTag, String keyPrefix,
		boolean ownsAllKeys) {

	/** The algorithms that use hash tags by default; all others hash whole keys. */
	private static final Set<String> ALGORITHMS_WITH_HASH_TAG = Set.of("weighted", "jump", "redis-cluster");

	public PlacementSettings {
		hashTag = (hashTag != null) ? hashTag : defaultHashTag(algorithm);
	}

	/** See {@link PoolSettings#withContinuum}. */
	PlacementSettings withContinuum(String newAlgorithm, @Nullable String newHash, @Nullable String newTag) {
		String tag = (newTag != null || Objects.equals(this.hashTag, defaultHashTag(this.algorithm))) ? newTag
				: this.hashTag;
		return new PlacementSettings(newAlgorithm, newHash, tag, this.keyPrefix, this.ownsAllKeys);
	}

	private static String defaultHashTag(String algorithm) {
		return ALGORITHMS_WITH_HASH_TAG.contains(algorithm) ? "{}" : "";
	}

}
