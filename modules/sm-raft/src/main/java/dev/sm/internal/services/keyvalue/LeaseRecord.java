package dev.sm.internal.services.keyvalue;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Lease as it is stored: one field per line, with the name last, because it may be any
 * text.
 *
 * @param ttlSeconds its TTL in seconds
 * @param sessionId the id of the session that keeps it alive
 * @param name the name that its holder has given it
 */
record LeaseRecord(long ttlSeconds, String sessionId, String name) {

	/** Parses a record; returns {@code null} if it is invalid. */
	static @Nullable LeaseRecord parse(String value) {
		String[] parts = value.split("\n", 3);
		boolean readable = parts.length == 3 && parts[0].matches("[1-9][0-9]{0,8}") && !parts[1].isEmpty();
		return readable ? new LeaseRecord(Long.parseLong(parts[0]), parts[1], parts[2]) : null;
	}

	String encode() {
		return this.ttlSeconds + "\n" + this.sessionId + "\n" + this.name;
	}

	Duration ttl() {
		return Duration.ofSeconds(this.ttlSeconds);
	}

}
