package dev.sm.sample;

import org.springframework.http.server.PathContainer;

import static java.util.stream.Collectors.joining;

/**
 * What a name may look like.
 */
final class Names {

	static final int MAX_LENGTH = 300;

	/** A slash, {@code counts} and a slash. */
	private static final int PREFIX = 3;

	private Names() {
	}

	/**
	 * Takes the name out of the path of a request. As in the key of the request, a
	 * semicolon and what follows it do not count; a name has {@code %3B} instead.
	 * @param path the path of a request to {@code /counts/NAME}
	 * @return the name
	 */
	public static String ofPath(String path) {
		String name = PathContainer.parsePath(path)
			.elements()
			.stream()
			.skip(PREFIX)
			.map((element) -> (element instanceof PathContainer.PathSegment segment) ? segment.valueToMatch()
					: element.value())
			.collect(joining());
		return check(name);
	}

	static String check(String name) {
		if (name.isBlank() || name.length() > MAX_LENGTH) {
			throw new BadInputException("a name must have 1 to " + MAX_LENGTH + " characters (had " + name.length()
					+ ") and must not be blank");
		}
		if (name.chars().anyMatch((ch) -> Character.isISOControl(ch) || ch == '\uFFFD')) {
			throw new BadInputException("a name must not contain control characters and must be UTF-8");
		}
		return name;
	}

}
