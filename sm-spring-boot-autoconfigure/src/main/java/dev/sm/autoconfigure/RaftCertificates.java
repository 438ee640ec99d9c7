package dev.sm.autoconfigure;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.start.StartFailureException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;

/**
 * The key and the trusted certificates of a Raft member. Ratis takes its managers only
 * once, so these ask the latest version of the SSL bundle at each handshake. Otherwise no
 * member could connect after the certificate of the start had expired. Thread-safe.
 */
final class RaftCertificates {

	private static final Logger logger = LoggerFactory.getLogger(RaftCertificates.class);

	private final ThrottledLogger refusals = new ThrottledLogger(logger, Duration.ofMinutes(1));

	private final String name;

	private volatile Managers current;

	/**
	 * Reads a bundle, and follows its updates.
	 * @throws StartFailureException if it lacks a key or trusted certificates
	 */
	RaftCertificates(SslBundles bundles, String name) {
		this.name = name;
		this.current = Managers.of(bundles.getBundle(name), name);
		bundles.addBundleUpdateHandler(name, (updated) -> {
			this.current = Managers.of(updated, name);
			logger.info("Raft uses the updated SSL bundle '{}' for new connections", name);
		});
	}

	KeyManager keyManager() {
		return new CurrentKeys();
	}

	TrustManager trustManager() {
		return new CurrentTrust();
	}

	/** Logs a refusal, because gRPC reports only that the connection has failed. */
	private void check(X509Certificate[] chain, Check check) throws CertificateException {
		try {
			check.run(this.current.trust);
		}
		catch (CertificateException ex) {
			X509Certificate refused = chain[0];
			String serial = refused.getSerialNumber().toString(16);
			this.refusals.atLevel(Level.WARN, serial)
				.log("Raft refuses the certificate '{}' (serial {}, issued by '{}', valid until {}): {}. "
						+ "Give its member a certificate that the SSL bundle '{}' accepts",
						refused.getSubjectX500Principal(), serial, refused.getIssuerX500Principal(),
						refused.getNotAfter().toInstant(), Causes.root(ex).getMessage(),
						this.name);
			throw ex;
		}
	}

	private interface Check {

		void run(X509ExtendedTrustManager trust) throws CertificateException;

	}

	private record Managers(X509ExtendedKeyManager keys, X509ExtendedTrustManager trust) {

		static Managers of(SslBundle bundle, String name) {
			KeyManager[] keys = bundle.getManagers().getKeyManagers();
			TrustManager[] trust = bundle.getManagers().getTrustManagers();
			if (keys == null || keys.length == 0 || trust == null || trust.length == 0) {
				throw new StartFailureException("The SSL bundle '" + name
						+ "' that 'sm.coordination.raft.ssl.bundle' names must have a key and trusted certificates.",
						"Add a keystore and a truststore to the bundle '" + name + "'.");
			}
			return new Managers((X509ExtendedKeyManager) keys[0], (X509ExtendedTrustManager) trust[0]);
		}

	}

	private final class CurrentKeys extends X509ExtendedKeyManager {

		private X509ExtendedKeyManager keys() {
			return RaftCertificates.this.current.keys;
		}

		@Override
		public String[] getClientAliases(String keyType, Principal[] issuers) {
			return keys().getClientAliases(keyType, issuers);
		}

		@Override
		public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
			return keys().chooseClientAlias(keyTypes, issuers, socket);
		}

		/**
		 * Prefers a key from an issuer that the bundle trusts. The other member names no
		 * issuers, so any key of a shared keystore could be shown, such as the web
		 * server's.
		 */
		@Override
		public String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
			Principal[] trusted = Arrays.stream(RaftCertificates.this.current.trust.getAcceptedIssuers())
				.map(X509Certificate::getSubjectX500Principal)
				.toArray(Principal[]::new);
			String alias = keys().chooseEngineClientAlias(keyTypes, trusted, engine);
			return (alias != null) ? alias : keys().chooseEngineClientAlias(keyTypes, issuers, engine);
		}

		@Override
		public String[] getServerAliases(String keyType, Principal[] issuers) {
			return keys().getServerAliases(keyType, issuers);
		}

		@Override
		public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
			return keys().chooseServerAlias(keyType, issuers, socket);
		}

		@Override
		public String chooseEngineServerAlias(String keyType, Principal[] issuers, SSLEngine engine) {
			return keys().chooseEngineServerAlias(keyType, issuers, engine);
		}

		@Override
		public X509Certificate[] getCertificateChain(String alias) {
			return keys().getCertificateChain(alias);
		}

		@Override
		public PrivateKey getPrivateKey(String alias) {
			return keys().getPrivateKey(alias);
		}

	}

	private final class CurrentTrust extends X509ExtendedTrustManager {

		@Override
		public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
			check(chain, (trust) -> trust.checkClientTrusted(chain, authType));
		}

		@Override
		public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
				throws CertificateException {
			check(chain, (trust) -> trust.checkClientTrusted(chain, authType, socket));
		}

		@Override
		public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
				throws CertificateException {
			check(chain, (trust) -> trust.checkClientTrusted(chain, authType, engine));
		}

		@Override
		public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
			check(chain, (trust) -> trust.checkServerTrusted(chain, authType));
		}

		@Override
		public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
				throws CertificateException {
			check(chain, (trust) -> trust.checkServerTrusted(chain, authType, socket));
		}

		@Override
		public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
				throws CertificateException {
			check(chain, (trust) -> trust.checkServerTrusted(chain, authType, engine));
		}

		/**
		 * A server reads this list only once, and a client shows no certificate from an
		 * issuer that it lacks. With an empty list, a client shows its certificate
		 * anyway, and the current bundle decides.
		 */
		@Override
		public X509Certificate[] getAcceptedIssuers() {
			return new X509Certificate[0];
		}

	}

}
