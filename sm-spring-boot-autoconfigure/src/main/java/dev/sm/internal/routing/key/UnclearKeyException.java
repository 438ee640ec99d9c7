package dev.sm.internal.routing.key;

import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * Exception for a request from which a handler may read another key than sm does.
 */
public final class UnclearKeyException extends RuntimeException {

	private static final long serialVersionUID = 1;

	private final String[] values;

	private UnclearKeyException(String message, List<String> values) {
		super(message, null, false, false);
		this.values = values.toArray(String[]::new);
	}

	/**
	 * Returns the only value of a header or a parameter.
	 * @param mayBeInForm whether the handler may read it from a form that sm does not see
	 * @return the value, or {@code null} if there is none
	 * @throws UnclearKeyException if there are several, or it can only be in the form
	 */
	public static @Nullable String only(String name, List<String> values, boolean mayBeInForm) {
		if (values.size() > 1) {
			throw new UnclearKeyException("the key '" + name + "' was sent " + values.size() + " times; send it once",
					values);
		}
		if (values.isEmpty() && mayBeInForm) {
			throw new UnclearKeyException(
					"the key '" + name + "' is missing; send it in the query, because a key in a form is not routed",
					values);
		}
		return values.isEmpty() ? null : values.get(0);
	}

	/** Returns the values that were found, possibly none. */
	public List<String> values() {
		return List.of(this.values);
	}

}
