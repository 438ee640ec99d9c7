package dev.sm.internal.routing.key;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;

import org.jspecify.annotations.Nullable;

/**
 * Key in one segment of the path, decoded.
 *
 * @param number the position of the segment within the application, from 1
 */
record PathSegment(int number) implements RequestKey {

	@Override
	public @Nullable String of(RequestView request) {
		String[] segments = request.applicationPath().split("/", -1);
		return (this.number < segments.length && !segments[this.number].isEmpty()) ? decode(segments[this.number])
				: null;
	}

	/**
	 * Escape sequences are not part of a key: a controller method receives the same value
	 * with and without them.
	 */
	static String decode(String segment) {
		try {
			return URLDecoder.decode(segment.replace("+", "%2B"), StandardCharsets.UTF_8);
		}
		catch (IllegalArgumentException ex) {
			// not an escape sequence, so it is used as it is
			return segment;
		}
	}

}
