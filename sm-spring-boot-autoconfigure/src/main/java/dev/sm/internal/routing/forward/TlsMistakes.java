package dev.sm.internal.routing.forward;

import java.net.URI;
import java.time.Duration;

import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;

import dev.sm.internal.concurrent.ThrottledLogger;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.ProtocolException;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Utility that detects wrong TLS settings between instances, and logs what to change.
 */
final class TlsMistakes {

	/** Each attempt of each request meets the same mistake. */
	private static final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(TlsMistakes.class),
			Duration.ofMinutes(1));

	/** The part of the JDK's message for a plain-text response. */
	private static final String NO_TLS = "recognized SSL message";

	/** The part of the JDK's message for a refusal by the other side. */
	private static final String REFUSED = "Received fatal alert";

	private TlsMistakes() {
	}

	static void log(URI owner, Exception cause) {
		String message = String.valueOf(cause.getMessage());
		if (cause instanceof SSLException && message.contains(NO_TLS)) {
			warn(owner, "does not use TLS. Its 'sm.participant.address' must begin with 'http:'");
		}
		else if (cause instanceof SSLException && message.contains(REFUSED)) {
			warn(owner,
					"has refused the TLS connection: " + message + ". The bundle in "
							+ "'sm.routing.forward.ssl.bundle' needs a protocol that the owner supports and, "
							+ "with 'server.ssl.client-auth', a key whose certificate it trusts");
		}
		else if (cause instanceof SSLHandshakeException) {
			warn(owner, "is not trusted: " + message + ". Check its certificate and 'sm.routing.forward.ssl.bundle'");
		}
		else if (cause instanceof ExpectsTlsException) {
			warn(owner, "uses TLS. Its 'sm.participant.address' must begin with 'https:'");
		}
	}

	private static void warn(URI owner, String mistake) {
		logger.atLevel(Level.WARN, owner + mistake).log("Owner {} {}", owner, mistake);
	}

	/** Detects the plain-text response of a Tomcat connector that expects TLS. */
	static void check(HttpResponse ownerResponse) throws ExpectsTlsException {
		if (ownerResponse.getCode() == 400 && !ownerResponse.containsHeader("Date")
				&& !ownerResponse.containsHeader("Content-Length")
				&& !ownerResponse.containsHeader("Transfer-Encoding")) {
			throw new ExpectsTlsException();
		}
	}

	/** Thrown when an owner uses TLS although its address starts with http. */
	@SuppressWarnings("serial")
	static final class ExpectsTlsException extends ProtocolException {

		ExpectsTlsException() {
			super("the owner uses TLS, but its address begins with 'http:'");
		}

	}

}
