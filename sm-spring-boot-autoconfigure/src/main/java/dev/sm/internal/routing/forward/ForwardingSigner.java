package dev.sm.internal.routing.forward;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

import org.jspecify.annotations.Nullable;

/**
 * Signer and verifier of the forwarding header. Only instances can sign one, because the
 * secret is in the coordination store. A signature is valid for one receiver, one method
 * and URI, for one minute, and once. Thread-safe.
 */
public final class ForwardingSigner {

	private static final String ALGORITHM = "HmacSHA256";

	private static final Duration VALIDITY = Duration.ofMinutes(1);

	private final Supplier<List<String>> secrets;

	private final LongSupplier clock;

	private final AtomicLong nonces = new AtomicLong(new SecureRandom().nextLong());

	/** A signature is valid before and after its time, because clocks differ. */
	private final UsedNonces used = new UsedNonces(2 * VALIDITY.toMillis());

	/**
	 * Creates a signer.
	 * @param secrets supplies the shared secrets: the one to sign with first, then others
	 * that are still accepted; empty while they are unknown
	 * @param clock the time of day in milliseconds
	 */
	public ForwardingSigner(Supplier<List<String>> secrets, LongSupplier clock) {
		this.secrets = secrets;
		this.clock = clock;
	}

	/** Signs a header. Returns {@code null} while no secret is available. */
	@Nullable String write(ForwardingInfo forwarding, Bound bound) {
		List<String> secrets = this.secrets.get();
		if (secrets.isEmpty()) {
			return null;
		}
		String fields = this.clock.getAsLong() + " " + this.nonces.incrementAndGet() + "\n" + forwarding.token() + "\n"
				+ forwarding.epoch() + "\n" + forwarding.expiry() + "\n" + forwarding.client().text();
		String payload = Base64.getUrlEncoder().withoutPadding().encodeToString(bytes(fields));
		return payload + "." + code(secrets.get(0), payload, bound);
	}

	/**
	 * Verifies a header.
	 * @param bound the request that it must be valid for
	 * @return its content
	 * @throws UnverifiableException if it is not valid
	 */
	ForwardingInfo read(String signature, Bound bound) throws UnverifiableException {
		List<String> secrets = this.secrets.get();
		if (secrets.isEmpty()) {
			throw new UnverifiableException(signature,
					"the receiver has not read the secret from the coordination store yet");
		}
		int dot = signature.lastIndexOf('.');
		String payload = signature.substring(0, Math.max(dot, 0));
		byte[] code = bytes(signature.substring(dot + 1));
		if (secrets.stream().noneMatch((secret) -> MessageDigest.isEqual(code, bytes(code(secret, payload, bound))))) {
			throw new UnverifiableException(signature, "no instance has signed it for this receiver, method and URI. "
					+ "Only sm may send it, and nothing between instances may change requests");
		}
		String[] fields = new String(Base64.getUrlDecoder().decode(payload), StandardCharsets.UTF_8).split("\n", 5);
		String[] stamp = fields[0].split(" ", 2);
		long now = this.clock.getAsLong();
		if (Math.abs(now - Long.parseLong(stamp[0])) > VALIDITY.toMillis()) {
			throw new UnverifiableException(signature,
					"its time is more than a minute off. Synchronize the clocks of the instances");
		}
		if (!this.used.add(Long.parseLong(stamp[1]), now)) {
			throw new UnverifiableException(null, "it was used before" + Forwarder.MAY_HAVE_RUN);
		}
		return new ForwardingInfo(Long.parseLong(fields[1]), Long.parseLong(fields[2]), Long.parseLong(fields[3]),
				ClientView.parse(fields[4]));
	}

	private static String code(String secret, String payload, Bound bound) {
		try {
			Mac mac = Mac.getInstance(ALGORITHM);
			mac.init(new SecretKeySpec(bytes(secret), ALGORITHM));
			String signed = String.join("\n", payload, bound.participantId(), bound.method(), bound.uri());
			return Base64.getUrlEncoder().withoutPadding().encodeToString(mac.doFinal(bytes(signed)));
		}
		catch (GeneralSecurityException ex) {
			throw new IllegalStateException(ALGORITHM + " must be available on every JVM", ex);
		}
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

	/**
	 * Request that a signature is valid for.
	 *
	 * @param uri the path and query of the request
	 */
	record Bound(String participantId, String method, String uri) {

	}

}
