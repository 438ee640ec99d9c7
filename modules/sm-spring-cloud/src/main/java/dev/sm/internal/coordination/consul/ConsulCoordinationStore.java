package dev.sm.internal.coordination.consul;

import java.net.URI;
import java.time.Duration;

import javax.net.ssl.SSLContext;

import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchListener;
import dev.sm.internal.coordination.polling.PollingCoordinationStore;
import org.jspecify.annotations.Nullable;

/**
 * Coordination store on the keys of Consul. It uses no session of Consul, which would end
 * with its node, whatever its TTL. Thread-safe.
 */
public final class ConsulCoordinationStore extends PollingCoordinationStore {

	private final ConsulBackend backend;

	/** Opens the store, without waiting for a connection. */
	public ConsulCoordinationStore(Settings settings) {
		this(settings, new ConsulBackend(settings));
	}

	private ConsulCoordinationStore(Settings settings, ConsulBackend backend) {
		super("Consul at " + settings.agent(), backend, settings.requestTimeout(), null);
		this.backend = backend;
	}

	@Override
	public Watch watch(String prefix, long afterRevision, WatchListener listener) {
		// changes are known only for what was listed; a revision that never was is a gap
		return super.watch(prefix, this.backend.hasListed(prefix) ? afterRevision : Long.MAX_VALUE, listener);
	}

	/**
	 * Connection settings for Consul.
	 *
	 * @param agent the URL of an agent, {@code http} or {@code https} with host, port and
	 * an optional path
	 * @param token the source of the token
	 * @param sslContext the keys and trust for {@code https}, or {@code null} for those
	 * of the JVM
	 * @param prefix the prefix of all keys, below which the store also keeps its own
	 * @param requestTimeout the timeout of one request, including the connection; should
	 * be shorter than the interval of session renewals
	 */
	public record Settings(URI agent, ConsulToken token, @Nullable SSLContext sslContext, String prefix,
			Duration requestTimeout) {

		public Settings {
			boolean http = "http".equalsIgnoreCase(agent.getScheme()) || "https".equalsIgnoreCase(agent.getScheme());
			if (agent.getUserInfo() != null) {
				throw new IllegalArgumentException(
						"URL of the Consul agent at host '" + agent.getHost() + "' must not contain a user");
			}
			if (agent.getHost() == null && String.valueOf(agent.getAuthority()).matches("[^@]*_[^@]*")) {
				throw new IllegalArgumentException("URL '" + agent + "' of the Consul agent has an underscore in"
						+ " its host, which Java's HTTP client refuses; use another name or the IP address");
			}
			if (!http || agent.getHost() == null || agent.getPort() < 0 || agent.getQuery() != null) {
				throw new IllegalArgumentException("URL '" + agent
						+ "' of the Consul agent must have the scheme http or https, a host and a port");
			}
		}

		@Override
		public String toString() {
			return "Settings[agent=" + this.agent + ", prefix=" + this.prefix + "]";
		}

	}

}
