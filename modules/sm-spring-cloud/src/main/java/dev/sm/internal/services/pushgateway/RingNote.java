package dev.sm.internal.services.pushgateway;

import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A group in which a gateway keeps the names of all gateways. With the store
 * {@code local}, nothing else tells a restarted proxy of a gateway that has been removed
 * from its configuration and still has groups.
 */
final class RingNote {

	static final String JOB = "sm-pushgateway-ring";

	private static final Pattern NODE = Pattern.compile("gateway=\"([\\w.\\-:\\[\\]]+:\\d+)\"");

	private RingNote() {
	}

	static boolean isNote(GroupKey key) {
		return JOB.equals(key.labels().get("job"));
	}

	/** Each gateway has its own key, so that Prometheus scrapes no series twice. */
	static GroupCopy of(String node, Set<String> all) {
		return new GroupCopy(node, GroupKey.of(Map.of("job", JOB, "instance", node)), 0,
				all.stream()
					.map((gateway) -> "sm_pushgateway_known{gateway=\"" + gateway + "\"} 1\n")
					.collect(Collectors.joining()));
	}

	static Stream<String> nodes(GroupCopy note) {
		return NODE.matcher(note.metrics()).results().map((match) -> match.group(1));
	}

}
