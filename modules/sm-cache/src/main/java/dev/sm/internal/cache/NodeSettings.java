package dev.sm.internal.cache;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import javax.net.ssl.SSLContext;

import org.jspecify.annotations.Nullable;

/**
 * Settings of a pool's node. Immutable; {@link #toString()} contains no secrets.
 *
 * @param id the node's id in its pool, which names it in messages and in the stored
 * weights
 * @param url the node's URL, whose scheme selects the type of node
 * @param weight its weight, from 0 (configured, but without keys) to 1,000,000
 * @param label the name by which the continuum places the node, or {@code null} for the
 * id
 * @param index its position, for algorithms that number their nodes, or {@code null}
 * @param username the user name, or {@code null} for the one in the URL, if any
 * @param password the password, or {@code null} for the one in the URL, if any
 * @param ssl supplies the TLS context, or {@code null} for the JVM's default
 * @param zone the availability zone of the node, preferred for reads from the same zone,
 * or {@code null}
 * @param readFrom the URLs of read replicas; empty to read from the node itself
 */
public record NodeSettings(String id, String url, int weight, @Nullable String label, @Nullable Integer index,
		@Nullable String username, @Nullable String password, @Nullable Supplier<SSLContext> ssl, @Nullable String zone,
		List<String> readFrom) {

	public NodeSettings {
		readFrom = List.copyOf(readFrom);
	}

	public static final int MAX_WEIGHT = 1_000_000;

	/**
	 * The scheme of the node on the application's own Redis. The query of its URL names
	 * the servers.
	 */
	public static final String APPLICATION_REDIS_SCHEME = "sm-connection-factory";

	private static final Pattern SCHEME = Pattern.compile("[a-z][a-z0-9+.-]*");

	private static final String H2_MEMORY = "jdbc:h2:mem:";

	private static final String REDIS_SCHEMES = "rediss?";

	private static final String HOST = "(?:[\\w.-]+|\\[[\\w:.%]+])(?::\\d+)?";

	/**
	 * The parts of a URL that hold no secret. Credentials and options are matched, but
	 * left out of the groups.
	 */
	private static final Pattern SERVER_URL = Pattern.compile("(?<scheme>[\\w:+.-]+://)(?:[^/?#]*@)?(?<hosts>" + HOST
			+ "(?:," + HOST + ")*)(?<path>/[\\w./~-]*)?(?:[?;][^#]*)?(?<fragment>#[\\w.%-]+)?");

	/** Returns the settings of a node that has no optional setting. */
	public static NodeSettings of(String id, String url, int weight) {
		return new NodeSettings(id, url, weight, null, null, null, null, null, null, List.of());
	}

	/** Returns the settings of one of the read replicas. */
	public NodeSettings readReplica(int number) {
		return new NodeSettings(this.id + "/read-from[" + number + "]", this.readFrom.get(number), 0, null, null,
				this.username, this.password, this.ssl, this.zone, List.of());
	}

	public NodeSettings weight(int weight) {
		return new NodeSettings(this.id, this.url, weight, this.label, this.index, this.username, this.password,
				this.ssl, this.zone, this.readFrom);
	}

	public NodeSettings withoutIndex() {
		return new NodeSettings(this.id, this.url, this.weight, this.label, null, this.username, this.password,
				this.ssl, this.zone, this.readFrom);
	}

	/** Returns these settings with another supplier of TLS contexts. */
	public NodeSettings ssl(@Nullable Supplier<SSLContext> ssl) {
		return new NodeSettings(this.id, this.url, this.weight, this.label, this.index, this.username, this.password,
				ssl, this.zone, this.readFrom);
	}

	/**
	 * Returns the name by which the continuum places this node.
	 * @return the label, or the id if there is none
	 */
	public String continuumName() {
		return (this.label != null) ? this.label : this.id;
	}

	/**
	 * Returns the part of the URL before the first colon, in lower case. Messages show
	 * the scheme, so it is empty if that part of a malformed URL could be a user name.
	 */
	public String scheme() {
		int colon = this.url.indexOf(':');
		if (colon < 0) {
			return "";
		}
		String scheme = this.url.substring(0, colon).toLowerCase(Locale.ROOT);
		boolean user = this.url.indexOf('@') > colon && !this.url.contains("//") && !"jdbc".equals(scheme);
		return (user || !SCHEME.matcher(scheme).matches()) ? "" : scheme;
	}

	/**
	 * Whether the node is in the memory of this JVM, so that no other instance can use
	 * it.
	 */
	public boolean isPrivate() {
		return "memory".equals(scheme()) || this.url.regionMatches(true, 0, H2_MEMORY, 0, H2_MEMORY.length());
	}

	public boolean isRedis() {
		return scheme().startsWith("redis") || APPLICATION_REDIS_SCHEME.equals(scheme());
	}

	/** Whether the URL of the node names a host. */
	public boolean isServer() {
		return !isPrivate() && this.url.contains("//");
	}

	/**
	 * Returns the URL without credentials and options, for the log. Of a URL in another
	 * form, it returns only the scheme, because any other part could be a password.
	 */
	public String address() {
		if (APPLICATION_REDIS_SCHEME.equals(scheme())) {
			return this.url.substring(this.url.indexOf('?') + 1);
		}
		Matcher parts = SERVER_URL.matcher(this.url);
		if (!parts.matches()) {
			return scheme() + ":";
		}
		// Only after sentinels does '#' begin a name. Elsewhere it may be part of a
		// password.
		return parts.replaceFirst("${scheme}${hosts}${path}" + (scheme().endsWith("-sentinel") ? "${fragment}" : ""));
	}

	/**
	 * Whether two nodes have the same server and database, as far as their URLs show.
	 * Only the URLs of single Redis servers are normalized. In other URLs, the user and
	 * the options may select another schema or primary.
	 */
	public boolean hasSameDatabase(NodeSettings other) {
		if (scheme().matches(REDIS_SCHEMES) && other.scheme().matches(REDIS_SCHEMES)) {
			return redisDatabase().equals(other.redisDatabase());
		}
		return isServer() && this.url.equals(other.url) && Objects.equals(this.username, other.username);
	}

	/** Returns the address of a Redis node without the parts that are defaults. */
	private String redisDatabase() {
		Matcher parts = SERVER_URL.matcher(this.url);
		if (!parts.matches()) {
			return this.url;
		}
		String hosts = parts.group("hosts").toLowerCase(Locale.ROOT).replaceFirst(":6379$", "");
		String database = Objects.requireNonNullElse(parts.group("path"), "").replaceFirst("^/0*", "");
		return hosts.replaceFirst("^localhost(?=:|$)", "127.0.0.1") + "/" + database;
	}

	@Override
	public String toString() {
		return "NodeSettings[id=" + this.id + ", scheme=" + scheme() + ", weight=" + this.weight + ", label="
				+ this.label + ", index=" + this.index + "]";
	}

}
