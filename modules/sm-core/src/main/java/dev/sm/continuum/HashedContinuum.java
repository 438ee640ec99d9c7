package dev.sm.continuum;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;

/**
 * Base class for continua that place a key only by its 64-bit hash. Internally, nodes are
 * numbers.
 */
abstract class HashedContinuum implements Continuum {

	private final ContinuumSpec spec;

	private final KeyHash hash;

	private final @Nullable HashTag tag;

	private final String[] names;

	HashedContinuum(ContinuumSpec spec, KeyHash hash, String[] names) {
		this(spec, hash, names, spec.hashTag());
	}

	HashedContinuum(ContinuumSpec spec, KeyHash hash, String[] names, @Nullable String tag) {
		this.spec = spec;
		this.hash = hash;
		this.tag = (tag != null) ? HashTag.parse(tag) : null;
		this.names = names;
	}

	/**
	 * Returns the node of a hash.
	 */
	abstract int node(long hash);

	/**
	 * Returns distinct nodes for a hash in order of preference, as many as available.
	 */
	abstract int[] nodes(long hash, int count);

	/**
	 * Explains the placement of a hash, in the terms of the algorithm.
	 */
	abstract void describe(long hash, Map<String, String> why);

	/**
	 * Adds the exact shares that another continuum places on other nodes.
	 * @return {@code false}, with nothing added, if the other one is of another type
	 */
	abstract boolean tally(Continuum to, MoveTally tally);

	@Override
	public String nodeFor(byte[] key) {
		return this.names[node(hash(key))];
	}

	@Override
	public List<String> nodesFor(String key, int count) {
		if (count < 1) {
			throw new IllegalArgumentException("'count' must be 1 or more (was " + count + ")");
		}
		if (this.spec.zones().isEmpty()) {
			return names(nodes(hash(key), Math.min(count, this.names.length)));
		}
		return spread(names(nodes(hash(key), this.names.length)), this.spec.zones(), count);
	}

	/**
	 * Selects the best nodes of different zones; once every zone has one, the next best
	 * of each, and so on.
	 */
	private static List<String> spread(List<String> ranked, Map<String, String> zones, int count) {
		Set<String> left = new LinkedHashSet<>(ranked);
		List<String> chosen = new ArrayList<>();
		while (chosen.size() < count && !left.isEmpty()) {
			Set<String> used = new HashSet<>();
			Iterator<String> candidates = left.iterator();
			while (chosen.size() < count && candidates.hasNext()) {
				String node = candidates.next();
				// a node without a zone gets a name that no zone has
				String zone = zones.getOrDefault(node, "\n" + node);
				if (used.add(zone)) {
					chosen.add(node);
					candidates.remove();
				}
			}
		}
		return List.copyOf(chosen);
	}

	private List<String> names(int[] nodes) {
		return Arrays.stream(nodes).mapToObj((node) -> this.names[node]).toList();
	}

	@Override
	public ContinuumSpec spec() {
		return this.spec;
	}

	@Override
	public Explanation explain(String key) {
		Map<String, String> why = new LinkedHashMap<>();
		why.put("algorithm", this.spec.algorithm());
		why.put("hash", String.format("%016x", hash(key)));
		describe(hash(key), why);
		return new Explanation(key, nodesFor(key, Explanation.MAX_CANDIDATES), why);
	}

	@Override
	public String toString() {
		return this.spec.toString();
	}

	final String name(int node) {
		return this.names[node];
	}

	private long hash(String key) {
		return hash(key.getBytes(StandardCharsets.UTF_8));
	}

	private long hash(byte[] key) {
		return (this.tag != null) ? this.tag.hash(this.hash, key) : this.hash.hash(key, 0, key.length);
	}

	/** Returns the first different owners, going round a ring from a position. */
	static int[] distinctOwners(int[] owners, int first, int count) {
		return IntStream.range(0, owners.length)
			.map((next) -> owners[(first + next) % owners.length])
			.distinct()
			.limit(count)
			.toArray();
	}

}
