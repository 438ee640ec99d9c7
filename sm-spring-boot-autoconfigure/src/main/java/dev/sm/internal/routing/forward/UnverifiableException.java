package dev.sm.internal.routing.forward;

import java.nio.charset.StandardCharsets;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import org.springframework.util.DigestUtils;

/**
 * Thrown when a forwarding header cannot be verified. The request must be refused:
 * otherwise the address and the certificate of an instance would pass for the client's.
 * The message is the reason.
 */
@SuppressWarnings("serial")
public final class UnverifiableException extends Exception {

	/** The status of the refusal. */
	public static final int STATUS = 403;

	/** The response header that marks the refusal. */
	static final String HEADER = "Sm-Unverified";

	private final @Nullable String signature;

	/**
	 * Creates the exception.
	 * @param signature the header, or {@code null} if its request may have been executed
	 * before, so that the sender must not send it again
	 */
	UnverifiableException(@Nullable String signature, String reason) {
		super(reason, null, false, false);
		this.signature = signature;
	}

	/** Returns the reason for the sender. */
	public String reason() {
		return "the header " + ForwardingInfo.HEADER + " was refused: " + getMessage();
	}

	/** Returns the headers of the refusal. */
	public Map<String, String> headers() {
		return (this.signature != null) ? Map.of(HEADER, mark(this.signature) + getMessage()) : Map.of();
	}

	/**
	 * Tells a refusal from a response of the application. That never sees the forwarding
	 * header, so it cannot make the mark or copy it from another response.
	 * @param signature the forwarding header that was sent
	 * @param header the value of {@link #HEADER} in the response
	 * @return the reason, or {@code null} if the response is no refusal of this request
	 */
	static @Nullable String reasonIn(@Nullable String header, String signature) {
		return (header != null && header.startsWith(mark(signature))) ? header.substring(header.indexOf(' ') + 1)
				: null;
	}

	private static String mark(String signature) {
		return DigestUtils.md5DigestAsHex(signature.getBytes(StandardCharsets.UTF_8)) + " ";
	}

}
