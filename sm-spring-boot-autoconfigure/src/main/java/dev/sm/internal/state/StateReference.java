package dev.sm.internal.state;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * Reference to a state that is too large for the coordination store, with which the next
 * owner of a shard reads it. Only instances can read that store, so only they know the
 * secret.
 *
 * @param source the URL at which the last owner serves it, or {@code null} if it has no
 * address
 * @param secret the secret that gives access to the state
 * @param checksum the SHA-256 of the bytes
 * @param sessionId the session of the last owner, or empty if it had none
 */
record StateReference(@Nullable URI source, StateSecret secret, long length, String checksum, Instant since,
		String sessionId) {

	byte[] encode() {
		String text = String.join("\n", (this.source != null) ? this.source.toString() : "", this.secret.text(),
				Long.toString(this.length), this.checksum, this.since.toString(), this.sessionId);
		return text.getBytes(StandardCharsets.UTF_8);
	}

	static StateReference decode(byte[] bytes) {
		String[] parts = new String(bytes, StandardCharsets.UTF_8).split("\n", -1);
		return new StateReference(parts[0].isEmpty() ? null : URI.create(parts[0]), new StateSecret(parts[1]),
				Long.parseLong(parts[2]), parts[3], Instant.parse(parts[4]), (parts.length > 5) ? parts[5] : "");
	}

	@Override
	public String toString() {
		return this.length + " bytes at " + this.source;
	}

}
