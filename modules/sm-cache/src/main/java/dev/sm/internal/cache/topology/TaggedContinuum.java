package dev.sm.internal.cache.topology;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.continuum.Explanation;
import org.jspecify.annotations.Nullable;

/**
 * Continuum that adds hash tags to an algorithm without them, by placing only the part of
 * a key that the tag encloses.
 */
public final class TaggedContinuum implements Continuum {

	private final Continuum continuum;

	private final String hashTag;

	public TaggedContinuum(Continuum continuum, String hashTag) {
		this.continuum = continuum;
		this.hashTag = hashTag;
	}

	@Override
	public String nodeFor(byte[] key) {
		return this.continuum.nodeFor(placed(key, this.hashTag));
	}

	@Override
	public List<String> nodesFor(String key, int count) {
		return this.continuum.nodesFor(placed(key, this.hashTag), count);
	}

	@Override
	public ContinuumSpec spec() {
		return this.continuum.spec().hashTag(this.hashTag);
	}

	@Override
	public Map<String, Double> shares() {
		return this.continuum.shares();
	}

	@Override
	public Explanation explain(String key) {
		return this.continuum.explain(placed(key, this.hashTag));
	}

	/** Returns the part of a key that decides its placement, for messages. */
	public static String placed(String key, @Nullable String hashTag) {
		return new String(placed(key.getBytes(StandardCharsets.UTF_8), hashTag), StandardCharsets.UTF_8);
	}

	/**
	 * Returns the part between the first opening character and the next closing one if
	 * that is not empty, otherwise the whole key.
	 */
	public static byte[] placed(byte[] key, @Nullable String hashTag) {
		if (hashTag == null) {
			return key;
		}
		int start = indexOf(key, hashTag.charAt(0), 0);
		if (start < 0) {
			return key;
		}
		int end = indexOf(key, hashTag.charAt(1), start + 1);
		return (end > start + 1) ? Arrays.copyOfRange(key, start + 1, end) : key;
	}

	private static int indexOf(byte[] key, char wanted, int from) {
		for (int i = from; i < key.length; i++) {
			if (key[i] == wanted) {
				return i;
			}
		}
		return -1;
	}

}
