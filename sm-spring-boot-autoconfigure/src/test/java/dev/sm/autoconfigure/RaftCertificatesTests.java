package dev.sm.autoconfigure;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509TrustManager;

import dev.sm.fixture.SelfSignedCertificate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@ExtendWith(OutputCaptureExtension.class)
class RaftCertificatesTests {

	@Test
	void theKeyAndTheTrustFollowTheBundleAndARefusalIsLogged(@TempDir Path folder, CapturedOutput output)
			throws Exception {
		DefaultSslBundleRegistry bundles = new DefaultSslBundleRegistry("raft", selfSigned(folder.resolve("first")));
		RaftCertificates certificates = new RaftCertificates(bundles, "raft");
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

	private static X509Certificate[] shownBy(X509ExtendedKeyManager keys) {
		return keys.getCertificateChain(keys.chooseEngineServerAlias("EC", null, null));
	}

	private static SslBundle selfSigned(Path directory) throws Exception {
		SelfSignedCertificate certificate = SelfSignedCertificate.create(Files.createDirectory(directory));
		PemSslStoreDetails file = PemSslStoreDetails.forCertificate(certificate.certificateFile().toUri().toString());
		return SslBundle.of(new PemSslStoreBundle(file.withPrivateKey(certificate.keyFile().toUri().toString()), file));
	}

}
