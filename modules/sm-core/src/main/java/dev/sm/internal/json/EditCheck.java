package dev.sm.internal.json;

import java.util.Collection;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Finds the mistakes in JSON that a person has typed and Jackson has accepted.
 *
 * @param unknown the fields of that JSON that the classes lack
 * @param storedUnknown the fields of that kind that the edited value already had
 */
record EditCheck(UnknownFields unknown, Collection<String> storedUnknown) {

	/** The texts that Jackson converts to a number, or to null. */
	private static final Pattern CONVERTED_TEXT = Pattern.compile("\\s*(|null|[-+]?\\d*\\.?\\d+([eE][-+]?\\d+)?)\\s*");

	/** Returns what the person should do, or {@code null} if there is no mistake. */
	@Nullable String problem(JsonPair value) {
		return problemAt(value, "value");
	}

	private @Nullable String problemAt(JsonPair part, String path) {
		if (part.known().isMissingNode()) {
			return null;
		}
		if (part.stored().getNodeType() != part.known().getNodeType()) {
			return isDateAsText(part.stored(), part.known()) ? null
					: "Enter a JSON " + part.known().getNodeType().name().toLowerCase(Locale.ROOT) + " at " + path;
		}
		if (isConverted(part.stored(), part.known())) {
			return "The class would store " + part.known() + " at " + path + ". Enter exactly what it should store";
		}
		for (String name : this.unknown.in(part)) {
			if (!this.storedUnknown.contains(name)) {
				return "Correct the syntax, name or content at " + path + "." + name;
			}
		}
		String absent = this.unknown.absentFrom(part);
		if (absent != null) {
			return "Add the field " + path + "." + absent;
		}
		Stream<@Nullable String> below = part.stored().isArray()
				? part.children().stream().map((element) -> problemAt(element, path + "[]"))
				: part.stored().propertyNames().stream().map((name) -> problemAt(part.field(name), path + "." + name));
		return below.filter(Objects::nonNull).findFirst().orElse(null);
	}

	/**
	 * Whether a number is rounded or overflows, or a text is taken for the index of an
	 * enum constant. Other texts may differ, because a date has several spellings.
	 */
	private static boolean isConverted(JsonNode typed, JsonNode known) {
		return typed.isNumber() ? typed.decimalValue().compareTo(known.decimalValue()) != 0
				: typed.isString() && !typed.equals(known) && CONVERTED_TEXT.matcher(typed.stringValue()).matches();
	}

	/** A date with a pattern is stored as numbers, and may be typed as text. */
	private static boolean isDateAsText(JsonNode typed, JsonNode known) {
		return typed.isString() && (known.isNumber() || known.isArray())
				&& !CONVERTED_TEXT.matcher(typed.stringValue()).matches();
	}

}
