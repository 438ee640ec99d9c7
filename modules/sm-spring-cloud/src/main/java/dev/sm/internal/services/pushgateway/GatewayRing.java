package dev.sm.internal.services.pushgateway;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The gateways that receive pushes, and the former ones that may still have copies of
 * groups. All proxies share it through the {@link RingStore}. Immutable.
 *
 * @param members the active gateways, host and port each, with their weights
 * @param leaving former gateways that the cleanup still has to check
 */
public record GatewayRing(SortedMap<String, Integer> members, SortedSet<String> leaving) {

	private static final String FORMAT = "pushgateway-ring 1";

	static final GatewayRing EMPTY = new GatewayRing(new TreeMap<>(), new TreeSet<>());

	public GatewayRing {
		members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
		leaving = Collections.unmodifiableSortedSet(new TreeSet<>(leaving));
	}

	static GatewayRing of(Map<String, Integer> members, Set<String> leaving) {
		return new GatewayRing(new TreeMap<>(members), new TreeSet<>(leaving));
	}

	String encode() {
		StringBuilder text = new StringBuilder(FORMAT);
		this.members.forEach((node, weight) -> text.append("\nmember ").append(node).append(' ').append(weight));
		this.leaving.forEach((node) -> text.append("\nleaving ").append(node));
		return text.toString();
	}

	/**
	 * Parses the result of {@link #encode()}.
	 * @throws IllegalArgumentException if it is invalid
	 */
	static GatewayRing decode(String text) {
		List<String> lines = text.lines().toList();
		if (lines.isEmpty() || !lines.get(0).equals(FORMAT)) {
			throw new IllegalArgumentException("the list of Pushgateways must start with '" + FORMAT + "'");
		}
		TreeMap<String, Integer> members = new TreeMap<>();
		TreeSet<String> leaving = new TreeSet<>();
		for (String line : lines.subList(1, lines.size())) {
			String[] words = line.split(" ", -1);
			if (words.length == 3 && words[0].equals("member")) {
				members.put(words[1], Integer.parseInt(words[2]));
			}
			else if (words.length == 2 && words[0].equals("leaving")) {
				leaving.add(words[1]);
			}
			else {
				throw new IllegalArgumentException("the list of Pushgateways has an unknown line: '" + line + "'");
			}
		}
		return new GatewayRing(members, leaving);
	}

}
