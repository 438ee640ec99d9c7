package dev.sm.internal.state;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;

import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

import org.jspecify.annotations.Nullable;

/**
 * Random key that the two instances of a state transfer share and never send, with a
 * random name that they do send. Everything else between them is a message in AES-256-GCM
 * with a random nonce (NIST SP 800-38D). Its associated data says what it is for, so that
 * it cannot stand for another one.
 *
 * @param text the key and the name in hexadecimal digits
 */
record StateSecret(String text) {

	private static final SecureRandom RANDOM = new SecureRandom();

	private static final HexFormat HEX = HexFormat.of();

	private static final int KEY = 32;

	private static final int NAME = 16;

	private static final int NONCE = 12;

	private static final int TAG = 16;

	/** Small, because the JVM uses the AES of the processor only after many messages. */
	private static final int SEGMENT = 4096;

	static StateSecret random() {
		return new StateSecret(HEX.formatHex(random(KEY + NAME)));
	}

	/** The name with which a client requests the state. */
	String name() {
		return this.text.substring(2 * KEY);
	}

	/** A proof that the transfer is complete. */
	String proof() {
		return seal("", "arrived");
	}

	boolean isProof(String proof) {
		return unseal(proof, "arrived") != null;
	}

	/**
	 * Encrypts a piece of the state, with one message for each segment.
	 * @param from the number of bytes before it
	 */
	byte[] sealPiece(byte[] piece, long from) {
		Gcm gcm = new Gcm(this.text);
		ByteArrayOutputStream sealed = new ByteArrayOutputStream(piece.length + piece.length / 100);
		for (int at = 0; at < piece.length; at += SEGMENT) {
			sealed.writeBytes(gcm.encrypt(part(piece, at, SEGMENT), "segment " + (from + at)));
		}
		return sealed.toByteArray();
	}

	/**
	 * Returns a piece, or {@code null} if it was changed or belongs elsewhere. One that
	 * was cut between segments is a shorter piece: the reader knows the state's length.
	 */
	byte @Nullable [] unsealPiece(byte[] sealed, long from) {
		Gcm gcm = new Gcm(this.text);
		ByteArrayOutputStream piece = new ByteArrayOutputStream(sealed.length);
		for (int at = 0; at < sealed.length; at += NONCE + SEGMENT + TAG) {
			byte[] segment = gcm.decrypt(part(sealed, at, NONCE + SEGMENT + TAG), "segment " + (from + piece.size()));
			if (segment == null) {
				return null;
			}
			piece.writeBytes(segment);
		}
		return (piece.size() > 0) ? piece.toByteArray() : null;
	}

	private static byte[] part(byte[] bytes, int from, int maxLength) {
		return Arrays.copyOfRange(bytes, from, Math.min(bytes.length, from + maxLength));
	}

	/** Encrypts a short message. The result can be part of an HTTP header. */
	String seal(String message) {
		return seal(message, "message");
	}

	/** Returns a message, or {@code null} if it was not sealed with this secret. */
	@Nullable String unseal(String sealed) {
		return unseal(sealed, "message");
	}

	private String seal(String message, String purpose) {
		return HEX.formatHex(new Gcm(this.text).encrypt(message.getBytes(StandardCharsets.UTF_8), purpose));
	}

	private @Nullable String unseal(String sealed, String purpose) {
		boolean hex = sealed.length() % 2 == 0 && sealed.chars().allMatch(HexFormat::isHexDigit);
		byte[] message = hex ? new Gcm(this.text).decrypt(HEX.parseHex(sealed), purpose) : null;
		return (message != null) ? new String(message, StandardCharsets.UTF_8) : null;
	}

	private static byte[] random(int count) {
		byte[] random = new byte[count];
		RANDOM.nextBytes(random);
		return random;
	}

	@Override
	public String toString() {
		return "the state " + name();
	}

	/** The JDK's cipher with one key, for one thread. A message starts with its nonce. */
	private static final class Gcm {

		private final SecretKeySpec key;

		private final Cipher cipher;

		Gcm(String secret) {
			this.key = new SecretKeySpec(HEX.parseHex(secret, 0, 2 * KEY), "AES");
			try {
				this.cipher = Cipher.getInstance("AES/GCM/NoPadding");
			}
			catch (GeneralSecurityException ex) {
				throw new IllegalStateException("every JVM must have AES-GCM", ex);
			}
		}

		byte[] encrypt(byte[] plain, String purpose) {
			byte[] sealed = Arrays.copyOf(random(NONCE), NONCE + plain.length + TAG);
			try {
				begin(Cipher.ENCRYPT_MODE, sealed, purpose).doFinal(plain, 0, plain.length, sealed, NONCE);
				return sealed;
			}
			catch (GeneralSecurityException ex) {
				throw new IllegalStateException("this JVM cannot encrypt with AES-256", ex);
			}
		}

		byte @Nullable [] decrypt(byte[] sealed, String purpose) {
			try {
				return (sealed.length < NONCE + TAG) ? null
						: begin(Cipher.DECRYPT_MODE, sealed, purpose).doFinal(sealed, NONCE, sealed.length - NONCE);
			}
			catch (GeneralSecurityException ex) {
				return null;
			}
		}

		private Cipher begin(int mode, byte[] sealed, String purpose) throws GeneralSecurityException {
			this.cipher.init(mode, this.key, new GCMParameterSpec(TAG * Byte.SIZE, sealed, 0, NONCE));
			this.cipher.updateAAD(purpose.getBytes(StandardCharsets.US_ASCII));
			return this.cipher;
		}

	}

}
