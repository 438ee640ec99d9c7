package dev.sm.internal.ownership.runtime;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;

import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.document.Versioned;
import org.jspecify.annotations.Nullable;

/**
 * The texts that tell operators which number of fixed shards is in force, and why, when
 * instances are configured with different numbers.
 */
final class ShardCountMessages {

	private static final int MAX_NAMED = 5;

	private ShardCountMessages() {
	}

	/**
	 * Describes why the number in force has not changed yet.
	 * @return the text, {@code ""} if all instances are configured with that number
	 */
	static String waitsFor(ShardCount count, Map<String, Versioned<Registration>> registrations) {
		if (count.next() != null) {
			return "changes to " + count.next() + " when all fixed shards are dropped";
		}
		Map<String, TreeSet<String>> configured = new TreeMap<>();
		registrations.forEach(
				(id, registration) -> configured
					.computeIfAbsent(Objects.toString(registration.value().count(), "an unknown number"),
							(any) -> new TreeSet<>())
					.add(id));
		configured.remove(Integer.toString(count.count()));
		if (configured.isEmpty()) {
			return "";
		}
		StringJoiner text = new StringJoiner(", ");
		configured.forEach((number, ids) -> text.add(names(List.copyOf(ids)) + " configured with " + number));
		return text + ". The number changes when all instances are configured with the same one";
	}

	/**
	 * Creates messages when the number in force becomes known or changes.
	 * @param configured the number that this instance is configured with, or {@code null}
	 * if it does not participate
	 */
	static List<String> messages(@Nullable ShardCount before, @Nullable ShardCount count,
			@Nullable Integer configured) {
		List<String> messages = new ArrayList<>();
		if (count != null && count.next() == null) {
			if (before != null && before.count() != count.count()) {
				messages.add("now has " + count.count() + " fixed shards instead of " + before.count());
			}
			if (configured != null && configured != count.count()) {
				messages.add("has " + count.count() + " fixed shards, but this instance is configured with "
						+ configured + ". The number changes when all instances are configured with the same one");
			}
		}
		return messages;
	}

	private static String names(List<String> ids) {
		String names = "'" + String.join("', '", ids.subList(0, Math.min(MAX_NAMED, ids.size()))) + "'";
		return names + ((ids.size() > MAX_NAMED) ? " and " + (ids.size() - MAX_NAMED) + " more" : "");
	}

}
