package dev.sm.internal.loadbalancer;

import java.nio.charset.StandardCharsets;
import java.util.Locale;

import org.jspecify.annotations.Nullable;

import org.springframework.expression.EvaluationContext;
import org.springframework.expression.Expression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.SimpleEvaluationContext;
import org.springframework.util.StringUtils;

/**
 * Function that extracts the key from a request. The configuration accepts these forms:
 * {@code path} (the whole path, decoded), {@code path:2} (its second segment),
 * {@code header:NAME}, {@code param:NAME}, {@code cookie:NAME}, and <code>#{...}</code>,
 * a SpEL expression over a {@link SentRequest}. Thread-safe.
 */
@FunctionalInterface
public interface RequestKey {

	/** Returns the key of a request, or {@code null} if it has none. */
	@Nullable String of(SentRequest request);

	/**
	 * Parses one of the forms.
	 * @throws IllegalArgumentException if the text has none of them
	 */
	static RequestKey parse(String text) {
		if (text.startsWith("#{") && text.endsWith("}")) {
			return expression(text);
		}
		if (text.equalsIgnoreCase("path")) {
			return (request) -> decode(request.path());
		}
		if (!text.matches("(?i)path:[1-9]\\d?|(header|param|cookie):\\S+")) {
			throw new IllegalArgumentException("'" + text + "' must be 'path', 'path:NUMBER' from 1 to 99, "
					+ "'header:NAME', 'param:NAME', 'cookie:NAME' or an expression in '#{...}'");
		}
		String[] parts = text.split(":", 2);
		return switch (parts[0].toLowerCase(Locale.ROOT)) {
			case "header" -> (request) -> request.header(parts[1]);
			case "param" -> (request) -> request.param(parts[1]);
			case "cookie" -> (request) -> request.cookie(parts[1]);
			default -> segment(Integer.parseInt(parts[1]));
		};
	}

	private static RequestKey segment(int number) {
		return (request) -> {
			String[] segments = request.path().split("/", -1);
			return (number < segments.length && !segments[number].isEmpty()) ? decode(segments[number]) : null;
		};
	}

	private static RequestKey expression(String text) {
		try {
			Expression expression = new SpelExpressionParser().parseExpression(text.substring(2, text.length() - 1));
			EvaluationContext context = SimpleEvaluationContext.forReadOnlyDataBinding().withInstanceMethods().build();
			return (request) -> expression.getValue(context, request, String.class);
		}
		// Spring's parser overflows the stack for an expression that is nested too deeply
		catch (RuntimeException | StackOverflowError ex) {
			throw new IllegalArgumentException("'" + text + "' must be an expression: " + ex.getMessage(), ex);
		}
	}

	/** Escapes are no part of a key: a server sees the same with and without them. */
	private static String decode(String text) {
		return StringUtils.uriDecode(text, StandardCharsets.UTF_8);
	}

}
