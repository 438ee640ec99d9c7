package dev.sm.internal.routing;

import java.util.regex.Pattern;

/**
 * Helper that recognizes the handlers with which Spring Boot calls endpoints.
 */
public final class BootEndpoints {

	private static final Pattern PACKAGES = Pattern.compile("org\\.springframework\\.boot\\.(.*\\.)?actuate\\..*");

	private BootEndpoints() {
	}

	/**
	 * Whether a type is such a handler.
	 * @param type the type of the handler
	 * @return whether it is
	 */
	public static boolean isOne(Class<?> type) {
		return PACKAGES.matcher(type.getName()).matches();
	}

}
