package dev.sm.internal.coordination.consul;

import java.nio.charset.StandardCharsets;
import java.util.Locale;

import org.jspecify.annotations.Nullable;

import org.springframework.http.ResponseEntity;

/**
 * Response of a Consul agent.
 *
 * @param index the index in its header; 0 if there is none
 */
record ConsulResponse(int status, long index, byte[] body) {

	private static final int MAX_TEXT = 300;

	static ConsulResponse of(ResponseEntity<byte[]> response) {
		byte[] body = response.getBody();
		return new ConsulResponse(response.getStatusCode().value(),
				index(response.getHeaders().getFirst("X-Consul-Index")), (body != null) ? body : new byte[0]);
	}

	private static long index(@Nullable String header) {
		try {
			return (header != null) ? Math.max(0, Long.parseLong(header)) : 0;
		}
		catch (NumberFormatException ex) {
			return 0;
		}
	}

	boolean isOk() {
		return this.status == 200;
	}

	boolean isAbsent() {
		return this.status == 404;
	}

	boolean isConflict() {
		return this.status == 409;
	}

	/**
	 * Whether a retry may help, because there is no leader, the agent is overloaded, or a
	 * proxy cannot reach it.
	 */
	boolean isTransient() {
		return (this.status >= 500 || this.status == 429) && !isUnknown() && !isDenied();
	}

	/**
	 * Whether the session or check does not exist; some versions report that with status
	 * 500.
	 */
	boolean isUnknown() {
		return isAbsent() || (this.status >= 500 && (mentions("Unknown session") || mentions("Unknown check")
				|| mentions("does not have associated TTL")));
	}

	boolean isDenied() {
		return this.status == 403 || (this.status >= 500 && mentions("Permission denied"));
	}

	boolean mentions(String part) {
		return text().toLowerCase(Locale.ROOT).contains(part.toLowerCase(Locale.ROOT));
	}

	/** The body in one line, for messages. */
	String text() {
		String text = new String(this.body, 0, Math.min(this.body.length, MAX_TEXT), StandardCharsets.UTF_8);
		return text.strip().replaceAll("\\p{Cntrl}+", " ");
	}

}
