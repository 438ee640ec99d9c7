package dev.sm.continuum;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

/**
 * Describes a {@link Continuum}, which maps keys to nodes: an algorithm, an ordered list
 * of nodes with weights, and optionally a hash function and a hash tag. Immutable.
 * <p>
 * Specs are equal if all their parts are equal. The order of nodes is relevant, except
 * for {@code weighted}, which ignores it.
 *
 * @param algorithm the name of the algorithm
 * @param nodes the weight of each node by name, in order: at most 100,000 nodes, with
 * names of 1 to 200 characters without control characters, and weights from 0 (no keys)
 * to 1,000,000
 * @param hash the name of the hash function, or {@code null} for the algorithm's default
 * @param hashTag two printable ASCII characters that enclose the part of a key that is
 * hashed, or {@code null} for none
 * @param zones the zones of nodes, by name of the node: they affect the further nodes of
 * a key, but not the first
 */
public record ContinuumSpec(String algorithm, Map<String, Integer> nodes, @Nullable String hash,
		@Nullable String hashTag, Map<String, String> zones) {

	/**
	 * The maximum weight of a node.
	 */
	public static final int MAX_WEIGHT = 1_000_000;

	/**
	 * The maximum number of nodes.
	 */
	public static final int MAX_NODES = 100_000;

	private static final int MAX_NAME = 200;

	/**
	 * Validates and copies the arguments.
	 * @throws IllegalArgumentException if a name, a weight, the number of nodes, the hash
	 * tag or a zone is invalid
	 */
	public ContinuumSpec {
		if (algorithm.isBlank()) {
			throw new IllegalArgumentException("The algorithm of a continuum must not be blank");
		}
		if (hash != null && hash.isBlank()) {
			throw new IllegalArgumentException("The hash of a continuum must not be blank");
		}
		if (nodes.size() > MAX_NODES) {
			throw new IllegalArgumentException(
					"A continuum has " + nodes.size() + " nodes; it must have at most " + MAX_NODES);
		}
		nodes.forEach(ContinuumSpec::check);
		if (hashTag != null) {
			HashTag.parse(hashTag);
		}
		nodes = Collections.unmodifiableMap(new LinkedHashMap<>(nodes));
		zones = Map.copyOf(zones);
		for (Map.Entry<String, String> zone : zones.entrySet()) {
			if (!nodes.containsKey(zone.getKey()) || zone.getValue().isBlank()) {
				throw new IllegalArgumentException(
						"Zone '" + printable(zone.getValue()) + "' must not be blank, and its node '"
								+ printable(zone.getKey()) + "' must be in the continuum");
			}
		}
	}

	/**
	 * Creates a spec without zones.
	 * @param algorithm the name of the algorithm
	 * @param nodes the weight of each node by name, in order
	 * @param hash the name of the hash function, or {@code null} for the algorithm's
	 * default
	 * @param hashTag two characters, or {@code null} for none
	 */
	public ContinuumSpec(String algorithm, Map<String, Integer> nodes, @Nullable String hash,
			@Nullable String hashTag) {
		this(algorithm, nodes, hash, hashTag, Map.of());
	}

	private static void check(String node, Integer weight) {
		if (node.isEmpty() || node.length() > MAX_NAME) {
			throw new IllegalArgumentException("Node '" + printable(node) + "' has a name of " + node.length()
					+ " characters; it must have 1 to " + MAX_NAME);
		}
		if (node.chars().anyMatch(Character::isISOControl)) {
			throw new IllegalArgumentException("Node '" + printable(node) + "' has a control character in its name");
		}
		if (!StandardCharsets.UTF_8.newEncoder().canEncode(node)) {
			throw new IllegalArgumentException(
					"Node '" + printable(node) + "' has half a surrogate pair in its name; it must be valid Unicode");
		}
		if (weight < 0 || weight > MAX_WEIGHT) {
			throw new IllegalArgumentException(
					"Node '" + node + "' has weight " + weight + "; it must be 0 to " + MAX_WEIGHT);
		}
	}

	// external input may end up in logs, so it must not contain line breaks or long names
	static String printable(String text) {
		String start = (text.length() > MAX_NAME) ? text.substring(0, MAX_NAME) + "..." : text;
		StringBuilder printable = new StringBuilder(start.length());
		for (int i = 0; i < start.length(); i++) {
			char c = start.charAt(i);
			if (Character.isISOControl(c) || Character.isSurrogate(c)) {
				printable.append(String.format("\\u%04x", (int) c));
			}
			else {
				printable.append(c);
			}
		}
		return printable.toString();
	}

	/**
	 * Returns a spec without nodes.
	 * @param algorithm the name of the algorithm
	 * @return the spec
	 */
	public static ContinuumSpec of(String algorithm) {
		return new ContinuumSpec(algorithm, Map.of(), null, null);
	}

	/**
	 * Returns this spec with a node added or reweighted.
	 * @param node the name of the node
	 * @param weight its weight: 0 (no keys) to 1,000,000
	 * @return the new spec
	 */
	public ContinuumSpec with(String node, int weight) {
		Map<String, Integer> changed = new LinkedHashMap<>(this.nodes);
		changed.put(node, weight);
		return new ContinuumSpec(this.algorithm, changed, this.hash, this.hashTag, this.zones);
	}

	/**
	 * Returns this spec without a node.
	 * @param node the name of the node
	 * @return the new spec
	 */
	public ContinuumSpec without(String node) {
		Map<String, Integer> changed = new LinkedHashMap<>(this.nodes);
		changed.remove(node);
		Map<String, String> left = new HashMap<>(this.zones);
		left.remove(node);
		return new ContinuumSpec(this.algorithm, changed, this.hash, this.hashTag, left);
	}

	/**
	 * Returns this spec with a zone for a node. The nodes of a key are then in different
	 * zones as far as possible. A node without a zone counts as a zone of its own.
	 * @param node the name of the node
	 * @param zone the name of the zone
	 * @return the new spec
	 * @throws IllegalArgumentException if the spec has no such node or the zone is blank
	 */
	public ContinuumSpec zone(String node, String zone) {
		Map<String, String> changed = new HashMap<>(this.zones);
		changed.put(node, zone);
		return new ContinuumSpec(this.algorithm, this.nodes, this.hash, this.hashTag, changed);
	}

	/**
	 * Returns this spec with another hash function.
	 * @param hash the name of the function
	 * @return the new spec
	 */
	public ContinuumSpec hash(String hash) {
		return new ContinuumSpec(this.algorithm, this.nodes, hash, this.hashTag, this.zones);
	}

	/**
	 * Returns this spec with another hash tag.
	 * @param hashTag two characters, such as <code>{}</code>
	 * @return the new spec
	 */
	public ContinuumSpec hashTag(String hashTag) {
		return new ContinuumSpec(this.algorithm, this.nodes, this.hash, hashTag, this.zones);
	}

	@Override
	public boolean equals(@Nullable Object other) {
		return other instanceof ContinuumSpec that && this.algorithm.equals(that.algorithm)
				&& this.nodes.equals(that.nodes) && Objects.equals(this.hash, that.hash)
				&& Objects.equals(this.hashTag, that.hashTag) && this.zones.equals(that.zones)
				&& (orderMeansNothing() || sameOrder(that));
	}

	@Override
	public int hashCode() {
		return Objects.hash(this.algorithm, this.nodes, this.hash, this.hashTag, this.zones);
	}

	private boolean orderMeansNothing() {
		return WeightedAlgorithm.NAME.equals(this.algorithm);
	}

	private boolean sameOrder(ContinuumSpec that) {
		return new ArrayList<>(this.nodes.keySet()).equals(new ArrayList<>(that.nodes.keySet()));
	}

}
