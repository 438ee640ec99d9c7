package dev.sm.internal.cache;

import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Utility that removes secrets from the URLs of nodes.
 */
final class NodeUrls {

	private static final Pattern SCHEME = Pattern.compile("[a-z][a-z0-9+.-]*");

	private NodeUrls() {
	}

	/**
	 * Returns the scheme of a URL, or an empty string if the part before the first colon
	 * may be a user name.
	 */
	static String scheme(String url) {
		int colon = url.indexOf(':');
		if (colon < 0) {
			return "";
		}
		String scheme = url.substring(0, colon).toLowerCase(Locale.ROOT);
		boolean user = url.indexOf('@') > colon && !url.contains("//") && !"jdbc".equals(scheme);
		return (user || !SCHEME.matcher(scheme).matches()) ? "" : scheme;
	}

}
