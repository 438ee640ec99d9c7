package dev.sm.internal.coordination.etcd;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

import dev.sm.coordination.Session;
import dev.sm.coordination.SessionLostException;

/**
 * Session that is an etcd lease. Each renewal is a separate call with its own response,
 * so the holder knows when the new TTL started. Thread-safe.
 *
 * @param ttl the TTL that etcd has granted
 */
record EtcdSession(EtcdConnection connection, long leaseId, Duration ttl) implements Session {

	@Override
	public String id() {
		return id(this.leaseId);
	}

	static String id(long leaseId) {
		return Long.toHexString(leaseId);
	}

	static long leaseId(String sessionId) {
		try {
			long id = Long.parseUnsignedLong(sessionId, 16);
			if (id != 0) {
				return id;
			}
		}
		catch (NumberFormatException ex) {
			// no lease can have it
		}
		throw new SessionLostException(sessionId);
	}

	@Override
	@SuppressWarnings("NullAway") // the only value of Void
	public CompletionStage<Void> renew() {
		return this.connection
			.send(new EtcdRequest<>("renew", true, id(),
					(client) -> client.getLeaseClient().keepAliveOnce(this.leaseId)))
			.thenApply((alive) -> null);
	}

	@Override
	public String toString() {
		return "session '" + id() + "'";
	}

}
