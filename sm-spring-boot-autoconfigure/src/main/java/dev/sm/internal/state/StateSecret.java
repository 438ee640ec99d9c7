package dev.sm.internal.state;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;

import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

import org.jspecify.annotations.Nullable;

/**
 * Random secret that the two instances of a state transfer share, and that is never sent.
 * An eavesdropper sees only its name and its proof, which are derived from it, and
 * encrypted bytes. With these, it can neither read the state nor delete it before the
 * transfer is complete.
 */
record StateSecret(String text) {

	private static final SecureRandom RANDOM = new SecureRandom();

	private static final int BYTES = 32;

	private static final int BLOCK = 16;

	private static final int NONCE = 12;

	/** Small, because the JVM uses the AES of the processor only after many calls. */
	private static final int SLICE = 512;

	static StateSecret random() {
		byte[] random = new byte[BYTES];
		RANDOM.nextBytes(random);
		return new StateSecret(HexFormat.of().formatHex(random));
	}

	/** The name with which a client requests the state. */
	String name() {
		return HexFormat.of().formatHex(derive("name"));
	}

	/** The proof that the transfer is complete. */
	String proof() {
		return HexFormat.of().formatHex(derive("arrived"));
	}

	boolean isProof(String proof) {
		return MessageDigest.isEqual(proof.getBytes(StandardCharsets.UTF_8), proof().getBytes(StandardCharsets.UTF_8));
	}

	/**
	 * Encrypts or decrypts a part of the state.
	 * @param from the number of bytes before it
	 */
	byte[] crypt(byte[] bytes, long from) {
		try {
			Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
			byte[] counter = ByteBuffer.allocate(BLOCK).putLong(Long.BYTES, from / BLOCK).array();
			cipher.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(derive("key"), "AES"), new IvParameterSpec(counter));
			cipher.update(new byte[(int) (from % BLOCK)]);
			byte[] result = new byte[bytes.length];
			int done = 0;
			for (int at = 0; at < bytes.length; at += SLICE) {
				done += cipher.update(bytes, at, Math.min(SLICE, bytes.length - at), result, done);
			}
			cipher.doFinal(result, done);
			return result;
		}
		catch (GeneralSecurityException ex) {
			throw new IllegalStateException("every JVM must have AES", ex);
		}
	}

	/** Encrypts and signs a short message. The result can be part of an HTTP header. */
	String seal(String message) {
		byte[] nonce = new byte[NONCE];
		RANDOM.nextBytes(nonce);
		try {
			byte[] sealed = gcm(Cipher.ENCRYPT_MODE, nonce).doFinal(message.getBytes(StandardCharsets.UTF_8));
			return HexFormat.of().formatHex(nonce) + HexFormat.of().formatHex(sealed);
		}
		catch (GeneralSecurityException ex) {
			throw new IllegalStateException("every JVM must have AES", ex);
		}
	}

	/** Returns a message, or {@code null} if it was not sealed with this secret. */
	@Nullable String unseal(String sealed) {
		try {
			byte[] bytes = HexFormat.of().parseHex(sealed);
			return (bytes.length < NONCE + BLOCK) ? null
					: new String(gcm(Cipher.DECRYPT_MODE, bytes).doFinal(bytes, NONCE, bytes.length - NONCE),
							StandardCharsets.UTF_8);
		}
		catch (GeneralSecurityException | IllegalArgumentException ex) {
			return null;
		}
	}

	private Cipher gcm(int mode, byte[] nonce) throws GeneralSecurityException {
		Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
		cipher.init(mode, new SecretKeySpec(derive("seal"), "AES"),
				new GCMParameterSpec(BLOCK * Byte.SIZE, nonce, 0, NONCE));
		return cipher;
	}

	private byte[] derive(String purpose) {
		try {
			Mac mac = Mac.getInstance("HmacSHA256");
			mac.init(new SecretKeySpec(this.text.getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
			return mac.doFinal(purpose.getBytes(StandardCharsets.UTF_8));
		}
		catch (GeneralSecurityException ex) {
			throw new IllegalStateException("every JVM must have HmacSHA256", ex);
		}
	}

	@Override
	public String toString() {
		return "the state " + name();
	}

}
