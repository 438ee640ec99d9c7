package dev.sm.internal.services.keyvalue;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;

/**
 * Decides who may use the HTTP API of keys, leases and members. If a token is configured,
 * each request must carry it. Otherwise only processes on this host have access. Proxies
 * and pages in a browser are refused even there, because they act for someone elsewhere.
 * Thread-safe.
 */
public final class RequestAccess {

	private static final String SCHEME = "Bearer ";

	/**
	 * Headers that reveal a browser or a proxy. HTTP/1.0 is refused as well, because some
	 * proxies use it and add no header.
	 */
	private static final List<String> BROWSER_AND_PROXY_HEADERS = List.of(HttpHeaders.ORIGIN, "Forwarded",
			"X-Forwarded-For", "X-Forwarded-Host", "X-Real-IP", HttpHeaders.VIA);

	/**
	 * The attribute that Tomcat sets when it has taken the client's address from a
	 * header.
	 */
	private static final String FORWARDED = "org.apache.tomcat.request.forwarded";

	private final byte @Nullable [] token;

	private final boolean trustsLoopback;

	/**
	 * Creates an access check.
	 * @param token the token that requests must send as {@code Authorization: Bearer}, or
	 * {@code null}
	 * @param trustsLoopback whether the client's address is that of the connection, so
	 * that a loopback address means this host
	 */
	public RequestAccess(@Nullable String token, boolean trustsLoopback) {
		this.token = (token != null) ? token.getBytes(StandardCharsets.UTF_8) : null;
		this.trustsLoopback = trustsLoopback;
	}

	/**
	 * Rejects requests without permission.
	 * @throws ResponseStatusException with the status of the response
	 */
	void check(HttpServletRequest request) {
		if (this.token != null) {
			if (!carriesToken(request, this.token)) {
				throw new ResponseStatusException(HttpStatus.UNAUTHORIZED,
						"the request must have the header 'Authorization: Bearer TOKEN'");
			}
		}
		else if (!this.trustsLoopback) {
			throw new ResponseStatusException(HttpStatus.FORBIDDEN,
					"requests may come through a proxy, so each needs a token: set 'sm.coordination.raft.http.token'");
		}
		else if (!isThisHost(request)) {
			throw new ResponseStatusException(HttpStatus.FORBIDDEN,
					"without 'sm.coordination.raft.http.token', only requests from this host are accepted");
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

	/**
	 * Checks the request as the server received it, because filters and valves may
	 * rewrite the client's address.
	 */
	private static boolean isThisHost(HttpServletRequest rewritten) {
		HttpServletRequest request = rewritten;
		while (request instanceof HttpServletRequestWrapper wrapper
				&& wrapper.getRequest() instanceof HttpServletRequest inner) {
			request = inner;
		}
		if (request.getAttribute(FORWARDED) != null) {
			return false;
		}
		String host = request.getServerName().toLowerCase(Locale.ROOT);
		boolean hasLocalHostName = host.equals("localhost") || host.equals("[::1]") || host.equals("::1")
				|| host.matches("127(\\.\\d{1,3}){3}");
		boolean browserOrProxy = request.getProtocol().equals("HTTP/1.0")
				|| BROWSER_AND_PROXY_HEADERS.stream().map(request::getHeader).anyMatch(Objects::nonNull);
		return hasLocalHostName && isLoopback(request.getRemoteAddr()) && !browserOrProxy;
	}

	private static boolean isLoopback(String address) {
		try {
			// The address is numeric, so this makes no DNS lookup.
			return InetAddress.getByName(address).isLoopbackAddress();
		}
		catch (UnknownHostException ex) {
			return false;
		}
	}

}
