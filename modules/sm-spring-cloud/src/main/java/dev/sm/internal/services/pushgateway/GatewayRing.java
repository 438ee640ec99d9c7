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
 * The gateways that receive pushes, and all others that may have copies of groups. All
 * proxies share it through the {@link RingStore}. Immutable.
 *
 * @param members the active gateways, host and port each, with their weights
 * @param inactive the gateways that respond but receive no pushes: they are about to
 * join, or are being retired
 * @param away the gateways that do not respond
 */
public record GatewayRing(SortedMap<String, Integer> members, SortedSet<String> inactive, SortedSet<String> away) {

	private static final String FORMAT = "pushgateway-ring 1";

	static final GatewayRing EMPTY = new GatewayRing(new TreeMap<>(), new TreeSet<>(), new TreeSet<>());

	public GatewayRing {
		members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
		inactive = Collections.unmodifiableSortedSet(new TreeSet<>(inactive));
		away = Collections.unmodifiableSortedSet(new TreeSet<>(away));
	}

	static GatewayRing of(Map<String, Integer> members, Set<String> inactive, Set<String> away) {
		return new GatewayRing(new TreeMap<>(members), new TreeSet<>(inactive), new TreeSet<>(away));
	}

	/** Returns the members and the inactive gateways, as a new set. */
	Set<String> reachable() {
		Set<String> nodes = new TreeSet<>(this.members.keySet());
		nodes.addAll(this.inactive);
		return nodes;
	}

	/** Returns all gateways, as a new set. */
	Set<String> all() {
		Set<String> nodes = reachable();
		nodes.addAll(this.away);
		return nodes;
	}

	/**
	 * Returns a copy in which the given member is marked as away, or this ring if it is
	 * the only active member.
	 */
	GatewayRing without(String member) {
		Map<String, Integer> others = new TreeMap<>(this.members);
		Set<String> nowAway = new TreeSet<>(this.away);
		nowAway.add(member);
		return (others.remove(member) != null && !others.isEmpty()) ? of(others, this.inactive, nowAway) : this;
	}

	GatewayRing withAway(Set<String> nodes) {
		Set<String> nowAway = new TreeSet<>(this.away);
		nowAway.addAll(nodes);
		return of(this.members, this.inactive, nowAway);
	}

	String encode() {
		StringBuilder text = new StringBuilder(FORMAT);
		this.members.forEach((node, weight) -> text.append("\nmember ").append(node).append(' ').append(weight));
		this.inactive.forEach((node) -> text.append("\nleaving ").append(node));
		this.away.forEach((node) -> text.append("\naway ").append(node));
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
		TreeSet<String> inactive = new TreeSet<>();
		TreeSet<String> away = new TreeSet<>();
		for (String line : lines.subList(1, lines.size())) {
			String[] words = line.split(" ", -1);
			if (words.length == 3 && words[0].equals("member")) {
				members.put(words[1], Integer.parseInt(words[2]));
			}
			else if (words.length == 2 && words[0].equals("leaving")) {
				inactive.add(words[1]);
			}
			else if (words.length == 2 && words[0].equals("away")) {
				away.add(words[1]);
			}
			else {
				throw new IllegalArgumentException("the list of Pushgateways has an unknown line: '" + line + "'");
			}
		}
		return new GatewayRing(members, inactive, away);
	}

}
