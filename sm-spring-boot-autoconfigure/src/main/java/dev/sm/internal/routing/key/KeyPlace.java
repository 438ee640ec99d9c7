package dev.sm.internal.routing.key;

import java.util.Collection;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.slf4j.LoggerFactory;

/**
 * Part of a request that has a key, as a form of {@link RequestKey} names it.
 *
 * @param kind {@code path}, {@code header}, {@code param}, {@code cookie}, or an
 * expression
 * @param name its name or number; empty if the key is not one such part
 */
public record KeyPlace(String kind, String name) {

	private static final KeyPlace NONE = new KeyPlace("", "");

	private static final Pattern VARIABLE = Pattern.compile("\\{([^*:{}]+)(:(\\{[\\d,]*}|[^{}])*)?}");

	/** Returns the place that a form names, without validating it. */
	public static KeyPlace of(String text) {
		String[] parts = text.split(":", 2);
		return text.startsWith("#{") ? new KeyPlace(text, "")
				: new KeyPlace(parts[0].toLowerCase(Locale.ROOT), (parts.length > 1) ? parts[1].strip() : "");
	}

	/** Whether a text can name a header or a cookie (RFC 9110, section 5.6.2). */
	static boolean isToken(String name) {
		return name.matches("[\\w!#$%&'*+.^`|~-]+");
	}

	/** Whether it is a segment of the path, by its number. */
	public boolean isSegment() {
		return this.kind.equals("path") && this.name.matches("[-+]?\\d+");
	}

	/** Whether it is a variable of the path's pattern. */
	public boolean isVariable() {
		return this.kind.equals("path") && !this.name.isEmpty() && !isSegment();
	}

	/** Whether another place has the same value. */
	public boolean isSame(KeyPlace other) {
		return this.kind.equals(other.kind)
				&& (this.kind.equals("header") ? this.name.equalsIgnoreCase(other.name) : this.name.equals(other.name));
	}

	/**
	 * Checks that a path with one of some patterns can have this place.
	 * @throws IllegalArgumentException if none can
	 */
	public void check(Collection<String> patterns) {
		if (isVariable() && patterns.stream().noneMatch(this::isIn)) {
			throw new IllegalArgumentException("names the path variable '" + this.name + "', but the path is "
					+ patterns + ". Use the name that the path has");
		}
		if (isSegment() && patterns.stream()
			.noneMatch((pattern) -> isOpen(pattern) || Integer.parseInt(this.name) < pattern.split("/", 0).length)) {
			throw new IllegalArgumentException("names segment " + this.name + ", but the path is " + patterns
					+ ". Count its segments from 1, without the context path");
		}
		if (isSegment() && patterns.size() == 1
				&& patterns.iterator()
					.next()
					.matches("(/[^/]*){" + (Integer.parseInt(this.name) - 1) + "}/[^/*?{}]+(/.*)?")) {
			// no error, because one owner for all may be meant
			LoggerFactory.getLogger(KeyPlace.class)
				.warn("The key '{}' is the same for all requests to {}, so one instance serves them. Count the segments from 1",
						this, patterns);
		}
	}

	/**
	 * Returns this place as another pattern for the same path names it.
	 * @param own the pattern that this place refers to
	 */
	public KeyPlace in(String own, String other) {
		int number = isSegment() ? Integer.parseInt(this.name) : isVariable() ? number(own) : -1;
		if (number < 0) {
			return this;
		}
		String[] segments = other.split("/", -1);
		for (int i = 0; i < segments.length && !isOpen(segments[i]); i++) {
			if (i == number) {
				Matcher variable = VARIABLE.matcher(segments[i]);
				return isIn(segments[i]) ? this : variable.matches() ? new KeyPlace("path", variable.group(1)) : NONE;
			}
		}
		return NONE;
	}

	/** Returns the number of the segment that is this variable, or -1. */
	private int number(String pattern) {
		String[] segments = pattern.split("/", -1);
		for (int i = 0; i < segments.length && !isOpen(segments[i]); i++) {
			if (isIn(segments[i]) && VARIABLE.matcher(segments[i]).matches()) {
				return i;
			}
		}
		return -1;
	}

	/** Whether a text is the name of a header, and no switch or expression by mistake. */
	public static boolean isHeader(String name) {
		return isToken(name) && !name.matches("true|false|#.*");
	}

	private boolean isIn(String pattern) {
		return pattern.contains("{" + this.name + "}") || pattern.contains("{" + this.name + ":")
				|| pattern.contains("{*" + this.name + "}");
	}

	/**
	 * Whether a path may match two patterns. Any segment that is not plain text counts as
	 * a match.
	 */
	public static boolean mayOverlap(String one, String other) {
		String[] first = one.split("/", -1);
		String[] second = other.split("/", -1);
		for (int i = 0; i < Math.max(first.length, second.length); i++) {
			String both = ((i < first.length) ? first[i] : "") + "/" + ((i < second.length) ? second[i] : "");
			if (isOpen(both)) {
				return true;
			}
			if (i >= first.length || i >= second.length || !(first[i].equals(second[i]) || both.matches(".*[*?{].*"))) {
				return false;
			}
		}
		return true;
	}

	/** Whether a pattern matches any number of segments. */
	private static boolean isOpen(String pattern) {
		return pattern.contains("**") || pattern.contains("{*");
	}

	@Override
	public String toString() {
		return this.name.isEmpty() ? this.kind : this.kind + ":" + this.name;
	}

}
