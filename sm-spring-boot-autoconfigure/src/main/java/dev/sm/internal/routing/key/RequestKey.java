package dev.sm.internal.routing.key;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.ObjectUtils;

/**
 * Function that extracts the key from a request. Configuration and annotations accept
 * these forms: {@code path} (the whole path, decoded), {@code path:2} (its second
 * segment), {@code path:NAME} (a variable of its pattern), {@code header:NAME}, {@code
 * param:NAME}, {@code cookie:NAME}, and <code>#{...}</code>, a SpEL expression over a
 * {@link RequestView}. Thread-safe.
 */
@FunctionalInterface
public interface RequestKey {

	/**
	 * Extracts the key from a request.
	 * @return its key, or {@code null} if it has none
	 * @throws UnclearKeyException if a handler may read another one
	 */
	@Nullable String of(RequestView request);

	/**
	 * Parses one of the forms.
	 * @throws IllegalArgumentException if the form is invalid
	 */
	static RequestKey parse(String text) {
		return parse(text, null);
	}

	/**
	 * Parses one of the forms, whose expressions may refer to beans.
	 * @param beans resolves the beans, or {@code null} if there are none
	 * @throws IllegalArgumentException if the form is invalid
	 */
	static RequestKey parse(String text, @Nullable BeanFactory beans) {
		if (text.startsWith("#{") && text.endsWith("}")) {
			return ExpressionKey.parse(text.substring(2, text.length() - 1), beans);
		}
		KeyPlace place = KeyPlace.of(text);
		String name = place.name();
		if (text.equalsIgnoreCase("path")) {
			return (request) -> PathSegment.decode(request.path());
		}
		if (name.isEmpty()) {
			throw invalid(text);
		}
		if (place.isSegment() && !name.matches("[1-9][0-9]?")) {
			throw new IllegalArgumentException("'" + text + "' must name a segment from 1 to 99");
		}
		if (place.kind().matches("header|cookie") && !KeyPlace.isToken(name)) {
			throw new IllegalArgumentException("'" + text + "' must name a " + place.kind() + ", such as 'X-Tenant'");
		}
		return switch (place.kind()) {
			case "path" ->
				place.isSegment() ? new PathSegment(Integer.parseInt(name)) : (request) -> request.variable(name);
			case "header" -> (request) -> request.header(name);
			case "cookie" -> (request) -> request.cookieValue(name);
			case "param" -> (request) -> param(request, name);
			default -> throw invalid(text);
		};
	}

	/**
	 * Returns the key that a value stands for, or {@code null} if it is absent.
	 * @throws IllegalStateException if it has the text of {@link Object#toString()}
	 */
	static @Nullable String textOf(@Nullable Object value) {
		Object present = ObjectUtils.unwrapOptional(value);
		if (present == null) {
			return null;
		}
		String key = present.toString();
		String type = present.getClass().getName();
		if (!(present instanceof CharSequence) && key.startsWith(type) && key.startsWith("@", type.length())) {
			throw new IllegalStateException("The key is a " + present.getClass().getTypeName()
					+ ", whose text differs each time. Use a String, number or UUID");
		}
		return key;
	}

	/** Spring gives a method the value of {@code name[]} if there is no {@code name}. */
	private static @Nullable String param(RequestView request, String name) {
		String value = request.param(name);
		return (value != null) ? value : request.param(name + "[]");
	}

	private static IllegalArgumentException invalid(String text) {
		return new IllegalArgumentException("'" + text + "' must be 'path', 'path:NUMBER', 'path:NAME', 'header:NAME', "
				+ "'param:NAME', 'cookie:NAME' or an expression in '#{...}'");
	}

}
