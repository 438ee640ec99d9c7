package dev.sm.internal.services.keyvalue;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;

import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;

/**
 * Decides who may use the HTTP API of keys, leases and members: whoever sends the token.
 * Programs on this host need it too, because a proxy there looks like one of them.
 * Thread-safe.
 */
public final class RequestAccess {

	private static final String SCHEME = "Bearer ";

	private final byte @Nullable [] token;

	/**
	 * Creates an access check.
	 * @param token the token that requests must send as {@code Authorization: Bearer}, or
	 * {@code null} to refuse all requests
	 */
	public RequestAccess(@Nullable String token) {
		this.token = (token != null) ? token.getBytes(StandardCharsets.UTF_8) : null;
	}

	/**
	 * Rejects requests without permission.
	 * @throws ResponseStatusException with the status of the response
	 */
	void check(HttpServletRequest request) {
		if (this.token == null) {
			throw new ResponseStatusException(HttpStatus.FORBIDDEN,
					"this API has no token, and refuses all requests: set 'sm.coordination.raft.http.token'");
		}
		if (!carriesToken(request, this.token)) {
			throw new ResponseStatusException(HttpStatus.UNAUTHORIZED,
					"the request must have the header 'Authorization: Bearer TOKEN'");
		}
	}

	private static boolean carriesToken(HttpServletRequest request, byte[] token) {
		String header = request.getHeader(HttpHeaders.AUTHORIZATION);
		if (header == null || !header.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
			return false;
		}
		byte[] sent = header.substring(SCHEME.length()).trim().getBytes(StandardCharsets.UTF_8);
		return MessageDigest.isEqual(sent, token);
	}

}
