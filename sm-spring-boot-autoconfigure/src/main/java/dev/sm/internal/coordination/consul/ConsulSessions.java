package dev.sm.internal.coordination.consul;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

import dev.sm.coordination.Session;
import dev.sm.coordination.SessionLostException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manager of Consul sessions and their checks: it opens, renews and closes them.
 */
final class ConsulSessions {

	/**
	 * The service of the checks, so that the token needs no other permission for them.
	 */
	static final String SERVICE = "sm-session";

	/** Consul's minimum session TTL. */
	static final Duration MIN_TTL = Duration.ofSeconds(10);

	/**
	 * Additional time of the check. A restarted agent counts in whole seconds, and must
	 * not end a session too early either.
	 */
	static final Duration SLACK = Duration.ofSeconds(1);

	private static final Logger logger = LoggerFactory.getLogger(ConsulSessions.class);

	private static final Pattern ID = Pattern.compile("[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}");

	private final ConsulConnection connection;

	ConsulSessions(ConsulConnection connection) {
		this.connection = connection;
	}

	static boolean isId(String sessionId) {
		return ID.matcher(sessionId).matches();
	}

	Session open(ConsulCalls calls, Duration ttl) {
		Duration own = (ttl.compareTo(MIN_TTL) < 0) ? MIN_TTL : ttl;
		String check = register(calls, ttl);
		try {
			String id = create(calls, own, check);
			return new ConsulSession(this.connection, id, check, (check != null) ? ttl : own);
		}
		catch (RuntimeException ex) {
			if (check != null) {
				this.connection.submit((later) -> deregister(later, check));
			}
			throw ex;
		}
	}

	private @Nullable String register(ConsulCalls calls, Duration ttl) {
		String id = SERVICE + "-" + this.connection.newId();
		byte[] service = ConsulJson
			.write(Map.of("ID", id, "Name", SERVICE, "Check", Map.of("CheckID", id, "Name", "session of an instance",
					"TTL", millis(ttl.plus(SLACK)), "Status", "passing", "DeregisterCriticalServiceAfter", "1m")));
		ConsulResponse response = calls.ask("register check", true, (api) -> api.registerService(service));
		if (response.isDenied()) {
			logger.warn("The Consul token lacks 'service:write' for '{}'. Without this, failover takes up to {} after"
					+ " an instance's last renewal", SERVICE, MIN_TTL.multipliedBy(2));
			return null;
		}
		if (!response.isOk()) {
			throw calls.refused("register check", response);
		}
		return id;
	}

	private String create(ConsulCalls calls, Duration ttl, @Nullable String check) {
		byte[] session = ConsulJson.write(Map.of("Name", SERVICE, "TTL", millis(ttl), "Behavior", "delete", "LockDelay",
				"0s", "NodeChecks", (check != null) ? List.of(check) : List.of()));
		ConsulResponse response;
		do {
			// not repeatable: a lost response would leave a second session behind
			response = calls.ask("open session", false, (api) -> api.createSession(session));
		}
		// the agent informs the servers about the check after its response
		while (!response.isOk() && response.mentions("Missing check") && calls.pause());
		if (!response.isOk()) {
			throw calls.refused("open session", response);
		}
		return ConsulJson.sessionId(response);
	}

	private static String millis(Duration duration) {
		return duration.plusNanos(999_999).toMillis() + "ms";
	}

	/**
	 * Renews a session. The check comes first, so that a confirmed renewal implies a
	 * passing check.
	 */
	@SuppressWarnings("NullAway") // the only value of Void
	Void renew(ConsulCalls calls, ConsulSession session) {
		String check = session.check();
		if (check != null && !pass(calls, check)) {
			// it is ending already; delete it, so that others need not wait for that
			destroy(calls, session.id());
			throw lost(session);
		}
		ConsulResponse response = calls.ask("renew", true, (api) -> api.renewSession(session.id()));
		if (response.isUnknown()) {
			throw lost(session);
		}
		if (!response.isOk()) {
			throw calls.refused("renew", response);
		}
		return null;
	}

	private boolean pass(ConsulCalls calls, String check) {
		ConsulResponse response = calls.ask("renew", true, (api) -> api.pass(check));
		if (!response.isOk() && !response.isUnknown()) {
			throw calls.refused("renew", response);
		}
		return response.isOk();
	}

	private SessionLostException lost(ConsulSession session) {
		String check = session.check();
		if (check != null) {
			this.connection.submit((later) -> deregister(later, check));
		}
		return new SessionLostException(session.id());
	}

	@SuppressWarnings("NullAway") // the only value of Void
	Void close(ConsulCalls calls, ConsulSession session) {
		destroy(calls, session.id());
		if (session.check() != null) {
			deregister(calls, session.check());
		}
		return null;
	}

	private void destroy(ConsulCalls calls, String sessionId) {
		ConsulResponse response = calls.ask("close session", true, (api) -> api.destroySession(sessionId));
		if (!response.isOk() && !response.isUnknown()) {
			throw calls.refused("close session", response);
		}
	}

	/**
	 * Deregisters a check. The agent does so itself a minute after the check has failed.
	 */
	@SuppressWarnings("NullAway") // the only value of Void
	private Void deregister(ConsulCalls calls, String check) {
		ConsulResponse response = calls.ask("deregister check", false, (api) -> api.deregisterService(check));
		if (!response.isOk()) {
			logger.debug("Could not deregister service '{}' in Consul: {}", check, response.text());
		}
		return null;
	}

}
