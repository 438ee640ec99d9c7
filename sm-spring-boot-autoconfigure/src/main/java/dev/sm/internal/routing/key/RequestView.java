package dev.sm.internal.routing.key;

import org.jspecify.annotations.Nullable;

/**
 * View of a request from which a key can be extracted, on the client or on the server.
 * Expressions call these methods by name. Implementations need not be thread-safe.
 */
public interface RequestView {

	/**
	 * Returns the HTTP method.
	 * @return the method, such as {@code GET}
	 */
	String method();

	/**
	 * Returns the path as it was sent: escaped, and without the query.
	 * @return the path, with a leading slash
	 */
	String path();

	/**
	 * Returns the part of the path that patterns match. On the server, it has no context
	 * path.
	 * @return the path, escaped
	 */
	default String applicationPath() {
		return path();
	}

	/**
	 * Returns the value of a header. If there are several, the client takes the first
	 * one, and the server throws an {@link UnclearKeyException}.
	 * @param name the name of the header, case-insensitive
	 * @return the value, or {@code null} if there is none
	 */
	@Nullable String header(String name);

	/**
	 * Returns the value of a query parameter. Several are treated as those of a header. A
	 * request is routed without those of its form.
	 * @return the decoded value, or {@code null} if there is none
	 */
	@Nullable String param(String name);

	/**
	 * Returns the value of the first cookie with a name.
	 * @return its value as it was sent, or {@code null} if there is none
	 */
	default @Nullable String cookie(String name) {
		String cookies = header("Cookie");
		for (String cookie : (cookies != null) ? cookies.split("[;,]") : new String[0]) {
			String[] pair = cookie.strip().split("=", 2);
			if (pair.length == 2 && pair[0].equals(name)) {
				return pair[1];
			}
		}
		return null;
	}

	/**
	 * Returns the value of a cookie as a {@code @CookieValue} parameter gets it.
	 * @return the value, or {@code null} if there is none
	 */
	default @Nullable String cookieValue(String name) {
		String value = cookie(name);
		return (value != null) ? PathSegment.decode(value) : null;
	}

	/**
	 * Returns a variable of the pattern that matches the path.
	 * @return the decoded value, or {@code null} if there is none
	 */
	default @Nullable String variable(String name) {
		return null;
	}

}
