package dev.sm.autoconfigure.properties;

import java.time.Duration;
import java.util.List;

import dev.sm.coordination.Keys;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Coordination store that all instances share.
 *
 * @param type Type of the coordination store. By default the one that is configured,
 * otherwise local.
 * @param prefix Prefix of all keys in the store.
 * @param fenceSuffix Text that follows the name of each service in fences. Deployments
 * that each own all shards, and write to the same database or pool, need different ones.
 * They do not fence each other off then, so keyed states and inboxes refuse it.
 * @param sessionTtl Session timeout: time after its last renewal until an instance counts
 * as failed, from 1s to 10m.
 * @param startTimeout Maximum time to wait for the store at startup, 1ms or more.
 * @param jdbc Coordination through a relational database.
 * @param etcd Connection to etcd.
 * @param raft Embedded Raft group.
 */
public record CoordinationProperties(@Nullable CoordinationType type, @DefaultValue("/sm") String prefix,
		@DefaultValue("") String fenceSuffix, @DefaultValue("10s") Duration sessionTtl,
		@DefaultValue("60s") Duration startTimeout, @DefaultValue Jdbc jdbc, @DefaultValue Etcd etcd,
		@DefaultValue Raft raft) {

	private static final Duration MIN_SESSION_TTL = Duration.ofSeconds(1);

	private static final Duration MAX_SESSION_TTL = Duration.ofMinutes(10);

	public CoordinationProperties {
		try {
			Keys.check(prefix);
		}
		catch (IllegalArgumentException ex) {
			throw PropertyChecks.invalid("sm.coordination.prefix", prefix,
					"a path such as '/sm': with a leading slash, without an empty segment, '.' or '..'");
		}
		// The prefix shares a key with the name of a service and the id of a shard.
		PropertyChecks.require(Keys.bytes(prefix) <= 100, "sm.coordination.prefix", prefix,
				"at most 100 bytes of UTF-8");
		if (sessionTtl.compareTo(MIN_SESSION_TTL) < 0 || sessionTtl.compareTo(MAX_SESSION_TTL) > 0) {
			throw new StartFailureException(
					"'sm.coordination.session-ttl' must be between " + PropertyChecks.text(MIN_SESSION_TTL) + " and "
							+ PropertyChecks.text(MAX_SESSION_TTL) + " (was '" + PropertyChecks.text(sessionTtl)
							+ "'). Instances renew their session every quarter of this time, here every "
							+ PropertyChecks.text(sessionTtl.dividedBy(4))
							+ ". With a shorter time, a single late renewal ends the session. "
							+ "With a longer time, the shards of a crashed instance have no owner for as long.",
					"Set 'sm.coordination.session-ttl' to a value between " + PropertyChecks.text(MIN_SESSION_TTL)
							+ " and " + PropertyChecks.text(MAX_SESSION_TTL) + "; 10s is the default.");
		}
		PropertyChecks.positive("sm.coordination.start-timeout", startTimeout);
	}

	/**
	 * Coordination through a relational database.
	 *
	 * @param dataSource Name of the DataSource bean to use. By default the only or the
	 * primary one.
	 * @param pollInterval Interval at which an idle instance looks for changes, from 10ms
	 * to 1m. By default 100ms to 1s, depending on the number of instances.
	 */
	public record Jdbc(@Nullable String dataSource, @Nullable Duration pollInterval) {

	}

	/**
	 * Connection to etcd.
	 *
	 * @param endpoints Comma-separated endpoint URLs.
	 * @param username User name.
	 * @param password Password.
	 * @param ssl TLS settings.
	 */
	public record Etcd(@DefaultValue("http://localhost:2379") List<String> endpoints, @Nullable String username,
			@Nullable String password, @DefaultValue Ssl ssl) {

		@Override
		public String toString() {
			return "Etcd[endpoints=" + this.endpoints.size() + "]";
		}

	}

	/**
	 * Embedded Raft group.
	 *
	 * @param id Id of this instance in the group. Derived from the address by default. If
	 * set, the peers must list this instance as id@host:port.
	 * @param address Host and port at which this instance listens and its peers reach it.
	 * @param peers Comma-separated addresses of the members that bootstrap the group, the
	 * same on each. This instance alone by default. Other instances join the group.
	 * @param dataDir Data directory of this instance. By default sm-raft/ and the
	 * address.
	 * @param ssl TLS settings.
	 * @param insecure Whether to allow peers on other hosts without TLS.
	 * @param http HTTP API for keys, values and leases.
	 */
	public record Raft(@Nullable String id, @DefaultValue("localhost:7400") String address,
			@DefaultValue("localhost:7400") List<String> peers, @Nullable String dataDir, @DefaultValue Ssl ssl,
			@DefaultValue("false") boolean insecure, @DefaultValue Http http) {

	}

	/**
	 * HTTP API for keys, values and leases of the Raft group.
	 *
	 * @param enabled Whether the web server offers the API at /sm/kv, /sm/lease and
	 * /sm/raft.
	 * @param token Bearer token that requests must have. Without it, all requests are
	 * refused.
	 */
	public record Http(@DefaultValue("false") boolean enabled, @Nullable String token) {

		/**
		 * Spring leaves a placeholder without a value as it is, and anyone could guess
		 * that.
		 */
		public Http {
			if (enabled && token != null && token.matches("\\$\\{.+}")) {
				throw PropertyChecks.invalid("sm.coordination.raft.http.token", token,
						"a secret, or a placeholder whose variable is set");
			}
		}

		@Override
		public String toString() {
			return "Http[enabled=" + this.enabled + "]";
		}

	}

	/**
	 * TLS settings.
	 *
	 * @param bundle Name of the SSL bundle.
	 */
	public record Ssl(@Nullable String bundle) {

	}

}
