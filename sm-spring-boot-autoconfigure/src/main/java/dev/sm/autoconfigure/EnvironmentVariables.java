package dev.sm.autoconfigure;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;

import dev.sm.autoconfigure.KnownProperties.Kind;
import org.jspecify.annotations.Nullable;

/**
 * Matcher of environment variables with known properties. An underscore may stand for a
 * dot or a dash, so a variable is known if any reading of it is a property. It counts as
 * unknown only if it starts with a group of sm, such as {@code SM_CACHE_}, and does not
 * come from Kubernetes for a service with that name.
 */
final class EnvironmentVariables {

	private static final Pattern OF_KUBERNETES = Pattern
		.compile(".*_SERVICE_(HOST|PORT(_.*)?)|.*_PORT(_\\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)?");

	private final KnownProperties known;

	private final Predicate<String> declared;

	/**
	 * @param declared whether an entry such as {@code sm.cache.pools.my-pool} exists
	 */
	EnvironmentVariables(KnownProperties known, Predicate<String> declared) {
		this.declared = declared;
		this.known = known;
	}

	/**
	 * Checks a variable.
	 * @param variable its name
	 * @return the key that it seems to stand for if that is unknown, else {@code null}
	 */
	@Nullable List<String> unknownName(String variable) {
		String upper = variable.toUpperCase(Locale.ROOT);
		if (!upper.startsWith("SM_") || OF_KUBERNETES.matcher(upper).matches()) {
			return null;
		}
		List<String> words = Arrays.asList(upper.substring(3).toLowerCase(Locale.ROOT).split("_"));
		KnownProperties group = words.isEmpty() ? null : this.known.children().get(words.get(0));
		if (group == null || group.kind() != Kind.GROUP || words.size() < 2 || matches(this.known, "sm", words)) {
			return null;
		}
		return key(this.known, words);
	}

	private boolean matches(KnownProperties property, String path, List<String> words) {
		if (words.isEmpty()) {
			return property.kind() == Kind.VALUE || property.kind() == Kind.LIST;
		}
		for (int count = 1; count <= words.size(); count++) {
			KnownProperties child = property.child(String.join("", words.subList(0, count)));
			String longer = path + "." + String.join("-", words.subList(0, count));
			if (child != null && matches(child, longer, words.subList(count, words.size()))
					&& (property.kind() != Kind.MAP || !longer.contains("-") || this.declared.test(longer))) {
				return true;
			}
		}
		return false;
	}

	/** Reads words as a known key as far as possible, and joins the rest with dashes. */
	private static List<String> key(KnownProperties property, List<String> words) {
		List<String> names = new ArrayList<>();
		KnownProperties current = property;
		List<String> rest = words;
		while (!rest.isEmpty()) {
			String name = longestChild(current, rest);
			KnownProperties child = (name != null) ? current.child(name) : null;
			if (name == null || child == null) {
				names.add(String.join("-", rest));
				break;
			}
			names.add(name);
			rest = rest.subList(name.split("-").length, rest.size());
			current = child;
		}
		return names;
	}

	private static @Nullable String longestChild(KnownProperties property, List<String> words) {
		if (property.kind() == Kind.MAP) {
			return words.get(0);
		}
		return property.children()
			.entrySet()
			.stream()
			.map(Map.Entry::getKey)
			.filter((name) -> (String.join("-", words) + "-").startsWith(name + "-"))
			.max((left, right) -> left.length() - right.length())
			.orElse(null);
	}

}
