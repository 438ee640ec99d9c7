package dev.sm.internal.storage.redis;

import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import dev.sm.storage.InvalidNodeException;
import dev.sm.storage.NodeConfig;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisSentinelConfiguration;

/**
 * The URL of a node behind sentinels, in Lettuce's syntax. {@link #toString()} contains
 * no secrets.
 *
 * @param sentinels host and port of each sentinel
 * @param primary the name by which they know the primary
 */
record SentinelUrl(Set<String> sentinels, String primary, RedisUrl server) {

	private static final Pattern FORM = Pattern.compile(
			"(rediss?)-sentinel://([^/?#]*@)?([^@/?#]+)(/[^?#]*)?" + "(?:\\?sentinelMasterId=([^&#]+)|#(.+))",
			Pattern.CASE_INSENSITIVE);

	private static final String DEFAULT_PORT = ":26379";

	/** Parses a node's URL, or returns {@code null} if it is not a sentinel URL. */
	static @Nullable SentinelUrl of(NodeConfig config) {
		if (!config.url().toLowerCase(Locale.ROOT).matches("rediss?-sentinel:.*")) {
			return null;
		}
		Matcher url = FORM.matcher(config.url());
		if (!url.matches()) {
			throw new InvalidNodeException(config.id(),
					"its URL must be redis-sentinel://[[USER]:PASSWORD@]HOST[:PORT][,HOST[:PORT]...][/DATABASE]#PRIMARY,"
							+ " or rediss-sentinel:// for TLS",
					null);
		}
		String credentials = Objects.toString(url.group(2), "");
		String database = Objects.toString(url.group(4), "");
		@Nullable RedisUrl server = null;
		Set<String> sentinels = new LinkedHashSet<>();
		for (String host : url.group(3).split(",", -1)) {
			server = RedisUrl.of(new NodeConfig(
					config.id(), url.group(1) + "://" + credentials + host
							+ (host.matches(".+:\\d+") ? "" : DEFAULT_PORT) + database,
					config.username(), config.password(), config.timeout(), null));
			sentinels.add(server.host() + ":" + server.port());
		}
		String primary = (url.group(5) != null) ? url.group(5) : url.group(6);
		return new SentinelUrl(sentinels, primary, Objects.requireNonNull(server));
	}

	RedisSentinelConfiguration configuration() {
		RedisSentinelConfiguration configuration = new RedisSentinelConfiguration(this.primary, this.sentinels);
		configuration.setDatabase(this.server.database());
		return configuration;
	}

}
