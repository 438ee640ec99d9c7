package dev.sm.internal.routing.key;

import org.jspecify.annotations.Nullable;

/**
 * Key in a cookie, decoded.
 */
record Cookie(String name) implements RequestKey {

	@Override
	public @Nullable String of(RequestView request) {
		String value = request.cookie(this.name);
		return (value != null) ? PathSegment.decode(value) : null;
	}

}
