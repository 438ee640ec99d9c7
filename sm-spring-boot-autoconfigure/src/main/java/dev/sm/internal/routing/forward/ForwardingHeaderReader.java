package dev.sm.internal.routing.forward;

import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reader of the forwarding header, which verifies that another instance has sent the
 * request. A header with that name from a client is ignored. Thread-safe.
 */
public final class ForwardingHeaderReader {

	private static final Logger logger = LoggerFactory.getLogger(ForwardingHeaderReader.class);

	private final Supplier<ForwardingSigner> signer;

	private final Supplier<String> participantId;

	public ForwardingHeaderReader(Supplier<ForwardingSigner> signer, Supplier<String> participantId) {
		this.signer = signer;
		this.participantId = participantId;
	}

	/**
	 * Reads the header of a request.
	 * @param uri the path and the query as they were sent
	 * @param certified whether the connection has a client certificate
	 * @return its content, or {@code null} if a client has sent the request
	 * @throws UnverifiableException if an instance may have sent the request, but this
	 * cannot be verified: its address and certificate would be mistaken for the client's
	 */
	public @Nullable ForwardingInfo read(String signature, String method, String uri, BooleanSupplier certified)
			throws UnverifiableException {
		ForwardingSigner signer = this.signer.get();
		ForwardingInfo forwarding;
		try {
			forwarding = signer.read(signature, new ForwardingSigner.Bound(this.participantId.get(), method, uri));
		}
		catch (ForwardingSigner.StaleSignatureException ex) {
			logger.warn("Rejected a request from another instance, because the clocks differ by more than a minute. "
					+ "Synchronize them");
			throw new UnverifiableException();
		}
		if (forwarding == null && (signer.lacksSecret() || certified.getAsBoolean())) {
			throw new UnverifiableException();
		}
		return forwarding;
	}

	/**
	 * Thrown when a request may come from another instance, but this cannot be verified.
	 */
	@SuppressWarnings("serial")
	public static final class UnverifiableException extends Exception {

	}

}
