package dev.sm.internal.start;

import java.net.URI;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

/**
 * The host and the port of a configured URI. Docker Compose and Swarm give their services
 * names such as {@code shop_redis}, for which {@link URI} reports neither of the two.
 *
 * @param host the host; an IPv6 address is in brackets
 * @param port the port, or -1 if the URI has none
 */
public record HostAndPort(String host, int port) {

	private static final Pattern WITH_UNDERSCORE = Pattern.compile("(?:[^@]*@)?(?=.*_)([\\w.-]+)(?::(\\d{1,5}))?");

	/** Returns {@code null} if the URI has no valid host. */
	public static @Nullable HostAndPort of(URI uri) {
		if (uri.getHost() != null) {
			return new HostAndPort(uri.getHost(), uri.getPort());
		}
		Matcher authority = WITH_UNDERSCORE.matcher(String.valueOf(uri.getRawAuthority()));
		if (!authority.matches()) {
			return null;
		}
		String port = authority.group(2);
		return new HostAndPort(authority.group(1), (port != null) ? Integer.parseInt(port) : -1);
	}

	/** Whether a URI has a user or a password, whatever its host is. */
	public static boolean hasUserInfo(URI uri) {
		return String.valueOf(uri.getRawAuthority()).contains("@");
	}

	@Override
	public String toString() {
		return (this.port >= 0) ? this.host + ":" + this.port : this.host;
	}

}
