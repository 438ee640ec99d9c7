package dev.sm.internal.storage.redis;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

import dev.sm.internal.start.HostAndPort;
import dev.sm.storage.InvalidNodeException;
import dev.sm.storage.NodeConfig;
import io.lettuce.core.RedisURI;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.util.StringUtils;

/**
 * The URL of a Redis node. Lettuce's {@link RedisURI} reads it, but is lenient: it takes
 * {@code my_host:7000} for a host on the default port, and skips unknown parameters. So
 * the address is read here, and unknown parameters are refused. Neither errors nor
 * {@link #toString()} contain secrets.
 *
 * @param addresses the server, or its sentinels
 * @param primary the name by which sentinels know the server, or {@code null} without
 * them
 * @param sentinelPassword the password for sentinels: their own, or else the server's. A
 * sentinel without a password accepts any
 */
record RedisUrl(List<Address> addresses, @Nullable String primary, int database, @Nullable String username,
		@Nullable String password, @Nullable String sentinelPassword, boolean tls) {

	private static final String SERVER_FORM = "redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE], or rediss:// for TLS";

	private static final String SENTINEL_FORM = "redis-sentinel://[[USER]:PASSWORD@]HOST[:PORT][,HOST[:PORT]...][/DATABASE][?sentinelPassword=PASSWORD]#PRIMARY, or rediss-sentinel:// for TLS";

	private static final String SENTINEL_PASSWORD = "sentinelPassword=";

	private static final String BAD_HOST = "the host is missing, or has characters that a host cannot have";

	private static final String BAD_PORT = "PORT is a number from 1 to 65535";

	static RedisUrl of(NodeConfig config) {
		URI uri = toUri(config);
		RedisURI parsed = parse(config, uri);
		List<Address> addresses = hasSentinels(config) ? sentinels(config, uri, parsed) : List.of(server(config, uri));

		// RedisURI's credentials would log in as someone else. It drops a user whose
		// password is configured separately, and splits at an encoded colon.
		String username = config.username();
		String password = config.password();
		int at = uri.getRawAuthority().lastIndexOf('@');
		if (at >= 0) {
			String userInfo = uri.getRawAuthority().substring(0, at);
			int colon = userInfo.indexOf(':');
			if (username == null && colon > 0) {
				username = decode(userInfo.substring(0, colon));
			}
			if (password == null) {
				password = decode(userInfo.substring(colon + 1));
			}
		}
		return new RedisUrl(addresses, parsed.getSentinelMasterId(), parsed.getDatabase(), username, password,
				sentinelPassword(uri, password), parsed.isSsl());
	}

	private static @Nullable String sentinelPassword(URI uri, @Nullable String serverPassword) {
		String query = uri.getQuery();
		return (query != null && query.startsWith(SENTINEL_PASSWORD)) ? query.substring(SENTINEL_PASSWORD.length())
				: serverPassword;
	}

	private static URI toUri(NodeConfig config) {
		String scheme = scheme(config);
		if (!scheme.matches("rediss?(-sentinel)?")) {
			throw invalid(config, "it has another scheme");
		}
		String url = scheme + config.url().substring(scheme.length());
		if (hasSentinels(config)) {
			// URI allows the brackets of IPv6 only around a single host.
			url = url.replace("[", "%5B").replace("]", "%5D");
		}
		try {
			return new URI(url);
		}
		catch (URISyntaxException ex) {
			throw invalid(config, ex.getReason() + " at index " + ex.getIndex()
					+ "; special characters in PASSWORD or PRIMARY must be percent-encoded");
		}
	}

	private static RedisURI parse(NodeConfig config, URI uri) {
		try {
			return RedisURI.create(uri);
		}
		catch (IllegalArgumentException | IllegalStateException ex) {
			throw invalid(config, "a part is missing, or PORT or DATABASE is not a valid number");
		}
	}

	private static Address server(NodeConfig config, URI uri) {
		HostAndPort server = HostAndPort.of(uri);
		if (server == null) {
			throw invalid(config, BAD_HOST);
		}
		if (server.port() == 0 || server.port() > 65_535) {
			throw invalid(config, BAD_PORT);
		}
		if (uri.getQuery() != null || uri.getFragment() != null) {
			throw invalid(config, "parameters are not supported");
		}
		String withoutBrackets = StringUtils.deleteAny(server.host(), "[]");
		return new Address(withoutBrackets, (server.port() > 0) ? server.port() : RedisURI.DEFAULT_REDIS_PORT);
	}

	private static List<Address> sentinels(NodeConfig config, URI uri, RedisURI parsed) {
		String query = uri.getRawQuery();
		String parameter = (uri.getFragment() != null) ? SENTINEL_PASSWORD + "[^&;]*" : "(?i)sentinelMasterId=[^&;]+";
		if (query != null && !query.matches(parameter)) {
			throw invalid(config, "the only parameter is sentinelPassword, or sentinelMasterId instead of #PRIMARY");
		}
		List<Address> addresses = new ArrayList<>();
		for (RedisURI sentinel : parsed.getSentinels()) {
			if (!isHost(sentinel.getHost())) {
				throw invalid(config, BAD_HOST);
			}
			if (sentinel.getPort() == 0) {
				throw invalid(config, BAD_PORT);
			}
			addresses.add(new Address(sentinel.getHost(), sentinel.getPort()));
		}
		return List.copyOf(addresses);
	}

	private static boolean isHost(String text) {
		try {
			return text.matches("[\\w.-]*_[\\w.-]*") || new URI("redis", text, null, null).getHost() != null;
		}
		catch (URISyntaxException ex) {
			return false;
		}
	}

	private static boolean hasSentinels(NodeConfig config) {
		return scheme(config).endsWith("-sentinel");
	}

	/** Returns the scheme in lower case, which is the only case that Lettuce knows. */
	private static String scheme(NodeConfig config) {
		return config.url().split(":", 2)[0].toLowerCase(Locale.ROOT);
	}

	private static String decode(String text) {
		return StringUtils.uriDecode(text, StandardCharsets.UTF_8);
	}

	/**
	 * Creates the error without a cause, because parsers quote the URL and its password.
	 */
	private static InvalidNodeException invalid(NodeConfig config, String detail) {
		String form = hasSentinels(config) ? SENTINEL_FORM : SERVER_FORM;
		return new InvalidNodeException(config.id(), "its URL must be " + form + " (" + detail + ")", null);
	}

	/** Returns where to connect. {@link CurrentCredentials} supplies the credentials. */
	RedisConfiguration configuration() {
		if (this.primary == null) {
			Address address = this.addresses.get(0);
			RedisStandaloneConfiguration server = new RedisStandaloneConfiguration(address.host(), address.port());
			server.setDatabase(this.database);
			return server;
		}
		RedisSentinelConfiguration sentinels = new RedisSentinelConfiguration().master(this.primary);
		for (Address address : this.addresses) {
			sentinels.sentinel(address.host(), address.port());
		}
		sentinels.setDatabase(this.database);
		return sentinels;
	}

	@Override
	public String toString() {
		return "RedisUrl[addresses=" + this.addresses + ", database=" + this.database + "]";
	}

	record Address(String host, int port) {
	}

}
