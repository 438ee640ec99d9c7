package dev.sm.internal.operations.endpoint;

import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

import org.springframework.boot.actuate.endpoint.SanitizableData;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;

/**
 * Sanitizing function that masks passwords and tokens in sm's properties, and URLs that
 * may contain them. It applies even if the endpoints show values.
 */
public final class SecretSanitizer implements SanitizingFunction {

	private static final Set<String> SECRETS = Set.of("password", "token");

	private static final Pattern SM_PROPERTY = Pattern.compile("sm[._].+");

	/** URLs with a user or with parameters, in which some drivers accept passwords. */
	private static final Pattern URL_WITH_SECRETS = Pattern.compile("(?s).*(?:@|[?;]).*");

	@Override
	public SanitizableData apply(SanitizableData data) {
		String key = data.getKey().toLowerCase(Locale.ROOT);
		Object value = data.getValue();
		if (value == null || !SM_PROPERTY.matcher(key).matches()) {
			return data;
		}
		boolean secret = SECRETS.contains(key.substring(Math.max(key.lastIndexOf('.'), key.lastIndexOf('_')) + 1));
		boolean url = value.toString().contains(":") && URL_WITH_SECRETS.matcher(value.toString()).matches();
		return (secret || url) ? data.withSanitizedValue() : data;
	}

}
