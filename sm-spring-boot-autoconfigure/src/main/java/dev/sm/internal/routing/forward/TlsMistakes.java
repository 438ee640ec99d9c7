package dev.sm.internal.routing.forward;

import java.net.URI;

import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;

import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.ProtocolException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Utility that detects wrong TLS settings between instances, and logs what to change.
 */
final class TlsMistakes {

	private static final Logger logger = LoggerFactory.getLogger(TlsMistakes.class);

	/** The part of the JDK's message for a plain-text response. */
	private static final String NO_TLS = "recognized SSL message";

	private TlsMistakes() {
	}

	static void log(URI owner, Exception cause) {
		if (cause instanceof SSLException && String.valueOf(cause.getMessage()).contains(NO_TLS)) {
			logger.warn("Owner {} does not use TLS. Its 'sm.participant.address' must begin with 'http:'", owner);
		}
		else if (cause instanceof SSLHandshakeException) {
			logger.warn("The certificate of owner {} is not trusted: {}. Check 'sm.routing.forward.ssl.bundle'", owner,
					cause.getMessage());
		}
		else if (cause instanceof ExpectsTlsException) {
			logger.warn("Owner {} uses TLS. Its 'sm.participant.address' must begin with 'https:'", owner);
		}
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
