package dev.sm.internal.peer;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.function.Predicate;

import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

import dev.sm.internal.schema.Sha256;

/**
 * The key pair of one instance, for as long as it runs. Its private key never leaves the
 * JVM, so a copy of the coordination store lets nobody in. Others know the instance by
 * the fingerprint of its public key, and look at no name, date or authority. Immutable.
 *
 * @param keys present the key and its certificate in TLS handshakes
 * @param fingerprint the SHA-256 of the public key, in hexadecimal digits
 */
record TlsIdentity(KeyManager[] keys, String fingerprint) {

	private static final int DER_SEQUENCE = 0x30;

	static TlsIdentity generate() {
		try {
			KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
			generator.initialize(256);
			KeyPair pair = generator.generateKeyPair();
			Certificate certificate = certificate(pair);
			// JKS, because PKCS #12 would slow the start by deriving a key from the
			// password, which this store in memory does not need
			KeyStore store = KeyStore.getInstance("JKS");
			store.load(null, null);
			store.setKeyEntry("sm", pair.getPrivate(), new char[0], new Certificate[] { certificate });
			KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
			factory.init(store, new char[0]);
			return new TlsIdentity(factory.getKeyManagers(), fingerprint(certificate));
		}
		catch (GeneralSecurityException | IOException ex) {
			throw new IllegalStateException("This JVM cannot make a P-256 key, which calls between instances need", ex);
		}
	}

	/**
	 * Builds a certificate by hand, because TLS needs one and the JDK has no API to
	 * create it. It is the simplest possible: version 1, self-signed, and valid for all
	 * time (RFC 5280, section 4.1).
	 */
	private static Certificate certificate(KeyPair pair) throws GeneralSecurityException {
		// DER tags: 0x02 integer, 0x03 bit string, 0x06 object id, 0x0c UTF-8 string,
		// 0x17 and 0x18 times, 0x31 set
		byte[] ecdsaWithSha256 = der(DER_SEQUENCE, HexFormat.of().parseHex("06082a8648ce3d040302"));
		byte[] commonName = HexFormat.of().parseHex("0603550403");
		byte[] name = der(DER_SEQUENCE, der(0x31, der(DER_SEQUENCE, commonName, der(0x0c, ascii("sm")))));
		byte[] validity = der(DER_SEQUENCE, der(0x17, ascii("700101000000Z")), der(0x18, ascii("99991231235959Z")));
		byte[] serial = der(0x02, new byte[] { 1 });
		byte[] body = der(DER_SEQUENCE, serial, ecdsaWithSha256, name, validity, name, pair.getPublic().getEncoded());
		Signature signature = Signature.getInstance("SHA256withECDSA");
		signature.initSign(pair.getPrivate());
		signature.update(body);
		byte[] signed = der(DER_SEQUENCE, body, ecdsaWithSha256, der(0x03, new byte[1], signature.sign()));
		return CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(signed));
	}

	/** Encodes an ASN.1 value of less than 64 KiB in DER: tag, length, and content. */
	private static byte[] der(int tag, byte[]... parts) {
		ByteArrayOutputStream content = new ByteArrayOutputStream();
		for (byte[] part : parts) {
			content.writeBytes(part);
		}
		int length = content.size();
		ByteArrayOutputStream value = new ByteArrayOutputStream();
		value.write(tag);
		if (length >= 256) {
			value.write(0x82);
			value.write(length >> 8);
		}
		else if (length >= 128) {
			value.write(0x81);
		}
		value.write(length);
		value.writeBytes(content.toByteArray());
		return value.toByteArray();
	}

	private static byte[] ascii(String text) {
		return text.getBytes(StandardCharsets.US_ASCII);
	}

	static String fingerprint(Certificate certificate) {
		return Sha256.of(certificate.getPublicKey().getEncoded());
	}

	/**
	 * Returns a factory of TLS sockets that present this instance's key, and accept only
	 * a peer whose fingerprint is trusted.
	 */
	SSLSocketFactory socketFactory(Predicate<String> trusted) {
		try {
			SSLContext context = SSLContext.getInstance("TLSv1.3");
			context.init(this.keys, new TrustManager[] { new PinningTrustManager(trusted) }, null);
			return context.getSocketFactory();
		}
		catch (GeneralSecurityException ex) {
			throw new IllegalStateException("This JVM lacks TLS 1.3, which calls between instances need", ex);
		}
	}

	/** Trusts a certificate by the fingerprint of its public key alone. */
	private record PinningTrustManager(Predicate<String> trusted) implements X509TrustManager {

		@Override
		public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
			checkServerTrusted(chain, authType);
		}

		@Override
		public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
			// Guarantee R2: anyone can create a self-signed certificate, so only the
			// fingerprint in the store proves that the peer is a registered instance.
			if (!this.trusted.test(fingerprint(chain[0]))) {
				throw new CertificateException("the peer's key is not the one of a registered instance");
			}
		}

		@Override
		public X509Certificate[] getAcceptedIssuers() {
			return new X509Certificate[0];
		}

	}

}
