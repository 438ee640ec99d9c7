package dev.sm.autoconfigure;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.Supplier;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.util.ObjectUtils;

/**
 * The key and the trusted certificates of an SSL bundle, which follow its reloads. The
 * clients of etcd, Redis and Raft take their managers only once, so these ask the latest
 * version of the bundle at each handshake. Otherwise a client could not connect again
 * after its first certificate had expired. Thread-safe.
 */
final class ReloadingCertificates {

	private static final Logger logger = LoggerFactory.getLogger(ReloadingCertificates.class);

	private final ThrottledLogger refusals = new ThrottledLogger(logger, Duration.ofMinutes(1));

	private final String client;

	private final String name;

	private volatile Managers current;

	/**
	 * Reads a bundle, and follows its updates.
	 * @param client what uses the bundle, as the subject of log messages
	 * @throws StartFailureException if it lacks a key or trusted certificates
	 */
	ReloadingCertificates(String client, SslBundles bundles, String name) {
		this.client = client;
		this.name = name;
		this.current = Managers.of(bundles.getBundle(name), name);
		bundles.addBundleUpdateHandler(name, (updated) -> {
			this.current = Managers.of(updated, name);
			logger.info("{} uses the updated SSL bundle '{}' for new connections", client, name);
		});
	}

	/**
	 * Returns a supplier of TLS contexts for a bundle. They follow its reloads if it is a
	 * {@linkplain #supports supported} bundle of the application, also if connection
	 * details have provided it.
	 */
	static Supplier<SSLContext> sslContext(String client, SslBundle bundle, @Nullable SslBundles bundles) {
		if (bundles != null) {
			for (String name : bundles.getBundleNames()) {
				if (bundles.getBundle(name).equals(bundle)) {
					return () -> supports(bundle)
							? new ReloadingCertificates(client, bundles, name).sslContext(bundle.getProtocol())
							: bundle.createSslContext();
				}
			}
		}
		return bundle::createSslContext;
	}

	/**
	 * Whether a bundle has the extended managers that this class delegates to. Bundles
	 * from key stores and PEM files always do. One that an application has registered
	 * with its own managers may not, and must then be used as it is.
	 */
	static boolean supports(SslBundle bundle) {
		KeyManager[] keys = bundle.getManagers().getKeyManagers();
		TrustManager[] trust = bundle.getManagers().getTrustManagers();
		return !ObjectUtils.isEmpty(keys) && keys[0] instanceof X509ExtendedKeyManager && !ObjectUtils.isEmpty(trust)
				&& trust[0] instanceof X509ExtendedTrustManager;
	}

	private SSLContext sslContext(String protocol) {
		try {
			SSLContext context = SSLContext.getInstance(protocol);
			context.init(new KeyManager[] { keyManager() }, new TrustManager[] { trustManager() }, null);
			return context;
		}
		catch (GeneralSecurityException ex) {
			throw new IllegalStateException("Could not create a TLS context from the SSL bundle '" + this.name + "'",
					ex);
		}
	}

	KeyManager keyManager() {
		return new CurrentKeys();
	}

	TrustManager trustManager() {
		return new CurrentTrust();
	}

	/**
	 * Logs a refusal, because a client may report only that the connection has failed.
	 */
	private void check(X509Certificate[] chain, Check check) throws CertificateException {
		try {
			check.run(this.current.trust);
		}
		catch (CertificateException ex) {
			X509Certificate refused = chain[0];
			String serial = refused.getSerialNumber().toString(16);
			this.refusals.atLevel(Level.WARN, serial)
				.log("{} refuses the certificate '{}' (serial {}, issued by '{}', valid until {}): {}. "
						+ "Give its owner a certificate that the SSL bundle '{}' accepts", this.client,
						refused.getSubjectX500Principal(), serial, refused.getIssuerX500Principal(),
						refused.getNotAfter().toInstant(), Causes.root(ex).getMessage(), this.name);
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
				throw new StartFailureException(
						"The SSL bundle '" + name + "' must have a key and trusted certificates.",
						"Add a keystore and a truststore to the bundle '" + name + "'.");
			}
			return new Managers((X509ExtendedKeyManager) keys[0], (X509ExtendedTrustManager) trust[0]);
		}

	}

	private final class CurrentKeys extends X509ExtendedKeyManager {

		private X509ExtendedKeyManager keys() {
			return ReloadingCertificates.this.current.keys;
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
		 * Prefers a key from an issuer that the bundle trusts, if the server names no
		 * issuers. A Raft member names none, so any key of a shared keystore could be
		 * shown, such as the web server's.
		 */
		@Override
		public String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
			if (!ObjectUtils.isEmpty(issuers)) {
				return keys().chooseEngineClientAlias(keyTypes, issuers, engine);
			}
			Principal[] trusted = Arrays.stream(ReloadingCertificates.this.current.trust.getAcceptedIssuers())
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
