package dev.sm.internal.storage.jdbc;

import java.util.Arrays;
import java.util.Locale;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import dev.sm.storage.InvalidNodeException;
import dev.sm.storage.NodeConfig;

/**
 * URL of a database node. {@link #toString()} contains no secrets.
 *
 * @param properties the driver's settings in addition to the URL
 */
record JdbcUrl(NodeDriver driver, String url, Properties properties) {

	private static final Pattern IN_MEMORY = Pattern.compile("(?i)jdbc:h2:mem:([^;]*)(;.*)?");

	private static final String H2_CLOSE_DELAY = "DB_CLOSE_DELAY";

	static JdbcUrl of(NodeConfig config) {
		String url = config.url();
		NodeDriver driver = Arrays.stream(NodeDriver.values())
			.filter((known) -> url.regionMatches(true, 0, known.urlPrefix(), 0, known.urlPrefix().length()))
			.findFirst()
			.orElseThrow(() -> new InvalidNodeException(config.id(), "its URL must start with "
					+ Arrays.stream(NodeDriver.values()).map(NodeDriver::urlPrefix).collect(Collectors.joining(", ")),
					null));
		if (config.ssl() != null) {
			throw new InvalidNodeException(config.id(),
					"'ssl.bundle' must not be set: drivers of databases take TLS settings in the URL, such as "
							+ "'?sslMode=verify-full' of MariaDB's and '?sslmode=verify-full' of PostgreSQL's",
					null);
		}
		Properties properties = new Properties();
		driver.properties(config.timeout()).forEach((name, value) -> {
			if (!hasProperty(url, name)) {
				properties.setProperty(name, value);
			}
		});
		if (config.username() != null) {
			properties.setProperty("user", config.username());
		}
		if (config.password() != null) {
			properties.setProperty("password", config.password());
		}
		return new JdbcUrl(driver, keptOpen(config, url), properties);
	}

	/** Whether the database runs inside this JVM. */
	boolean embedded() {
		String lower = this.url.toLowerCase(Locale.ROOT);
		return this.driver == NodeDriver.H2 && !lower.startsWith("jdbc:h2:tcp:") && !lower.startsWith("jdbc:h2:ssl:");
	}

	private static boolean hasProperty(String url, String property) {
		return Pattern.compile("[?&;]" + property + "=", Pattern.CASE_INSENSITIVE).matcher(url).find();
	}

	/**
	 * Keeps an in-memory database open, which would otherwise end with its last
	 * connection.
	 */
	private static String keptOpen(NodeConfig config, String url) {
		var memory = IN_MEMORY.matcher(url);
		if (!memory.matches()) {
			return url;
		}
		if (memory.group(1).isEmpty()) {
			throw new InvalidNodeException(config.id(),
					"its URL must name the database in memory, as in 'jdbc:h2:mem:cache': without a name, every "
							+ "connection would have its own",
					null);
		}
		return hasProperty(url, H2_CLOSE_DELAY) ? url : url + ";" + H2_CLOSE_DELAY + "=-1";
	}

	@Override
	public String toString() {
		return "JdbcUrl[" + this.driver + "]";
	}

}
