package dev.sm.autoconfigure;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.Principal;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;

import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509KeyManager;
import javax.net.ssl.X509TrustManager;

import dev.sm.fixture.Ports;
import dev.sm.fixture.SelfSignedCertificate;
import dev.sm.fixture.TestAuthority;
import dev.sm.internal.coordination.raft.RaftCoordinationStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslManagerBundle;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.mock.env.MockEnvironment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

@ExtendWith(OutputCaptureExtension.class)
class ReloadingCertificatesTests {

	@Test
	void theKeyAndTheTrustFollowTheBundleAndARefusalIsLogged(@TempDir Path folder, CapturedOutput output)
			throws Exception {
		DefaultSslBundleRegistry bundles = new DefaultSslBundleRegistry("raft", selfSigned(folder.resolve("first")));
		ReloadingCertificates certificates = new ReloadingCertificates("Raft", bundles, "raft");
		X509ExtendedKeyManager keys = (X509ExtendedKeyManager) certificates.keyManager();
		X509TrustManager trust = (X509TrustManager) certificates.trustManager();
		X509Certificate[] first = shownBy(keys);
		trust.checkClientTrusted(first, "EC");

		bundles.updateBundle("raft", selfSigned(folder.resolve("renewed")));
		assertThat(shownBy(keys)).isNotEqualTo(first);
		trust.checkClientTrusted(shownBy(keys), "EC");
		assertThatExceptionOfType(CertificateException.class).isThrownBy(() -> trust.checkClientTrusted(first, "EC"));
		assertThat(output).contains("Raft refuses the certificate '" + first[0].getSubjectX500Principal() + "' (serial "
				+ first[0].getSerialNumber().toString(16));
	}

	@Test
	@Tag("full")
	void aMemberFromANewAuthorityJoinsOneThatWasNotRestarted(@TempDir Path folder) throws Exception {
		DefaultSslBundleRegistry bundles = new DefaultSslBundleRegistry("raft", signedBy("former", folder));
		String first = "127.0.0.1:" + Ports.free();
		try (RaftCoordinationStore running = member(first, first, bundles, folder.resolve("first"))) {
			await().atMost(Duration.ofSeconds(60)).until(() -> running.leader() != null);
			bundles.updateBundle("raft", signedBy("next", folder));
			try (RaftCoordinationStore joining = member("127.0.0.1:" + Ports.free(), first, bundles,
					folder.resolve("second"))) {
				await().atMost(Duration.ofSeconds(60)).until(() -> joining.members().size() == 2);
			}
		}
	}

	@Test
	@Tag("full")
	void aMemberWithASharedKeystoreShowsTheKeyThatItsBundleTrusts(@TempDir Path folder) throws Exception {
		KeyStore shared = KeyStore.getInstance("PKCS12");
		shared.load(null, null);
		Map<String, KeyStore> truststores = Map.of("raft", KeyStore.getInstance("PKCS12"), "web",
				KeyStore.getInstance("PKCS12"));
		for (String alias : truststores.keySet()) {
			X509KeyManager keys = (X509KeyManager) TestAuthority.create(folder, alias + "-ca")
				.keys(alias, "ip:127.0.0.1");
			X509Certificate[] chain = keys.getCertificateChain(alias);
			shared.setKeyEntry(alias, keys.getPrivateKey(alias), "secret".toCharArray(), chain);
			truststores.get(alias).load(null, null);
			truststores.get(alias).setCertificateEntry("ca", chain[chain.length - 1]);
		}
		truststores.forEach((alias, truststore) -> {
			SslBundle bundle = SslBundle.of(SslStoreBundle.of(shared, "secret", truststore));
			assertThat(clientAlias(bundle)).isEqualTo(alias);
		});
	}

	@Test
	void aMemberShowsItsKeyEvenIfOnlyTheOthersTrustItsIssuer(@TempDir Path folder) throws Exception {
		KeyManager own = selfSigned(folder.resolve("own")).getManagers().getKeyManagers()[0];
		SslBundle bundle = bundle(own, TestAuthority.create(folder, "others").trust());
		assertThat(clientAlias(bundle)).isNotNull();
	}

	@Test
	void bundleWithAPlainTrustManagerStillGivesATlsContext() {
		SslBundle bundle = withPlainTrustManager();
		SslBundles bundles = new DefaultSslBundleRegistry("pinned", bundle);
		assertThatNoException().isThrownBy(ReloadingCertificates.sslContext("The etcd client", bundle, bundles)::get);
	}

	@Test
	void redisFactoryWhoseBundleHasAPlainTrustManagerIsUsedAsItIs() {
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
		MockEnvironment environment = new MockEnvironment().withProperty("spring.data.redis.ssl.bundle", "pinned");
		beans.registerSingleton("sslBundles", new DefaultSslBundleRegistry("pinned", withPlainTrustManager()));
		LettuceConnectionFactory factory = new LettuceConnectionFactory(new RedisStandaloneConfiguration(),
				LettuceClientConfiguration.builder().useSsl().build());
		assertThat(LettuceCertificates.reloading(factory, beans, environment)).isSameAs(factory);
	}

	private static SslBundle withPlainTrustManager() {
		return SslBundle.of(null, null, null, null, SslManagerBundle.from(mock(X509TrustManager.class)));
	}

	private static String clientAlias(SslBundle bundle) {
		ReloadingCertificates certificates = new ReloadingCertificates("Raft",
				new DefaultSslBundleRegistry("raft", bundle), "raft");
		return ((X509ExtendedKeyManager) certificates.keyManager()).chooseEngineClientAlias(new String[] { "EC" },
				new Principal[0], null);
	}

	private static RaftCoordinationStore member(String address, String peer, SslBundles bundles, Path directory) {
		ReloadingCertificates certificates = new ReloadingCertificates("Raft", bundles, "raft");
		return new RaftCoordinationStore(new RaftCoordinationStore.Settings(address, List.of(peer), directory,
				new RaftCoordinationStore.Tls(certificates.keyManager(), certificates.trustManager()), false,
				Duration.ofSeconds(3), Duration.ofSeconds(1)));
	}

	private static SslBundle signedBy(String name, Path folder) throws Exception {
		TestAuthority authority = TestAuthority.create(folder, name);
		return bundle(authority.keys("member", "ip:127.0.0.1"), authority.trust());
	}

	private static SslBundle bundle(KeyManager keyManager, TrustManager trustManager) {
		KeyManagerFactory keys = mock();
		given(keys.getKeyManagers()).willReturn(new KeyManager[] { keyManager });
		TrustManagerFactory trust = mock();
		given(trust.getTrustManagers()).willReturn(new TrustManager[] { trustManager });
		return SslBundle.of(null, null, null, null, SslManagerBundle.of(keys, trust));
	}

	private static X509Certificate[] shownBy(X509ExtendedKeyManager keys) {
		return keys.getCertificateChain(keys.chooseEngineServerAlias("EC", null, null));
	}

	private static SslBundle selfSigned(Path directory) throws Exception {
		SelfSignedCertificate certificate = SelfSignedCertificate.create(Files.createDirectory(directory));
		PemSslStoreDetails file = PemSslStoreDetails.forCertificate(certificate.certificateFile().toUri().toString());
		return SslBundle.of(new PemSslStoreBundle(file.withPrivateKey(certificate.keyFile().toUri().toString()), file));
	}

}
