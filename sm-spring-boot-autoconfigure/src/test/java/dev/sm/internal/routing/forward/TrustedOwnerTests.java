package dev.sm.internal.routing.forward;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import dev.sm.fixture.SelfSignedCertificate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.test.util.TestSocketUtils;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Two real instances that serve https with a certificate that no JVM trusts by itself.
 */
@Tag("full")
@Timeout(60)
@ExtendWith(OutputCaptureExtension.class)
class TrustedOwnerTests {

	@TempDir
	private Path directory;

	private final List<RoutedApplication> instances = new ArrayList<>();

	private HttpClient http;

	@AfterEach
	void stop() {
		this.instances.forEach(RoutedApplication::close);
	}

	@Test
	void whatTheBundleTrustsIsForwardedTo() throws Exception {
		start("sm.routing.forward.ssl.bundle=instances");
		for (RoutedApplication instance : this.instances) {
			HttpResponse<String> response = post(instance);
			assertThat(response.statusCode()).isEqualTo(201);
			assertThat(response.headers().firstValue("X-At"))
				.contains(instance.manager().assignment().owners().get("0").participantId());
		}
	}

	@Test
	void anOwnerThatIsNotTrustedIsSentNothing(CapturedOutput output) throws Exception {
		start("sm.routing.forward.ssl.bundle=");
		HttpResponse<String> response = post(notOwner());
		assertThat(response.statusCode()).isEqualTo(503);
		assertThat(response.body()).contains("did not respond");
		assertThat(output).containsOnlyOnce("is not trusted");
	}

	/**
	 * https://github.com/RafPe/kube-oidc-proxy/issues/91 and
	 * https://github.com/spring-cloud/spring-cloud-gateway/pull/2905
	 */
	@Test
	void newConnectionsUseTheBundleAsItIsNowWithItsOptions(CapturedOutput output) throws Exception {
		start("sm.routing.forward.ssl.bundle=old", "spring.ssl.bundle.pem.old.options.enabled-protocols=TLSv1.2",
				"spring.ssl.bundle.pem.instances.options.enabled-protocols=TLSv1.3");
		RoutedApplication first = notOwner();
		assertThat(post(first).statusCode()).isEqualTo(503);
		assertThat(output).contains("has refused the TLS connection");
		DefaultSslBundleRegistry bundles = first.bean(DefaultSslBundleRegistry.class);
		bundles.updateBundle("old", bundles.getBundle("instances"));
		assertThat(post(first).statusCode()).isEqualTo(201);
	}

	private RoutedApplication notOwner() {
		return this.instances.get(this.instances.get(0).handler().added.contains("0") ? 1 : 0);
	}

	@Test
	void anOwnerWhoseAddressSaysTlsAndThatHasNoneIsNamed(CapturedOutput output) throws Exception {
		HttpResponse<String> response = misnamed("https:", "http:");
		assertThat(response.statusCode()).isEqualTo(503);
		assertThat(output).contains("does not use TLS. Its 'sm.participant.address' must begin with 'http:'");
	}

	@Test
	void anOwnerThatHasTlsAndWhoseAddressSaysNoneIsNamed(CapturedOutput output) throws Exception {
		HttpResponse<String> response = misnamed("http:", "https:");
		assertThat(response.statusCode()).isEqualTo(502);
		assertThat(response.body()).contains("uses TLS, but its address begins with 'http:'");
		assertThat(output).contains("uses TLS. Its 'sm.participant.address' must begin with 'https:'");
	}

	/** Sends a request for a shard of an instance with an address that is wrong. */
	private HttpResponse<String> misnamed(String said, String spoken) throws Exception {
		SelfSignedCertificate certificate = SelfSignedCertificate.create(this.directory);
		this.http = HttpClient.newBuilder().sslContext(certificate.clientContext()).build();
		String bundle = "spring.ssl.bundle.pem.instances.";
		List<String> properties = new ArrayList<>(
				List.of("sm.routing.forward.ssl.bundle=instances", "sm.routing.forward.owner-wait=2s",
						bundle + "truststore.certificate=file:" + certificate.certificateFile(),
						bundle + "keystore.certificate=file:" + certificate.certificateFile(),
						bundle + "keystore.private-key=file:" + certificate.keyFile()));
		String prefix = "/misnamed-" + System.nanoTime();
		RoutedApplication other = RoutedApplication.start(prefix, "p2", properties.toArray(String[]::new));
		this.instances.add(other);
		int port = TestSocketUtils.findAvailableTcpPort();
		properties.add("server.port=" + port);
		properties.add("sm.participant.address=" + said + "//127.0.0.1:" + port);
		if (spoken.equals("https:")) {
			properties.add("server.ssl.bundle=instances");
		}
		RoutedApplication misnamed = RoutedApplication.start(prefix, "p1", properties.toArray(String[]::new));
		this.instances.add(misnamed);
		RoutedApplication.awaitSpread(misnamed, other);
		String shard = misnamed.handler().added.iterator().next();
		URI uri = URI.create(other.url() + "/body/" + shard);
		return this.http.send(HttpRequest.newBuilder(uri).POST(BodyPublishers.ofString("x")).build(),
				BodyHandlers.ofString());
	}

	private void start(String... more) throws Exception {
		SelfSignedCertificate certificate = SelfSignedCertificate.create(this.directory);
		String bundle = "spring.ssl.bundle.pem.instances.";
		String[] properties = { "server.ssl.bundle=instances", "sm.routing.forward.owner-wait=2s",
				bundle + "keystore.certificate=file:" + certificate.certificateFile(),
				bundle + "keystore.private-key=file:" + certificate.keyFile(),
				bundle + "truststore.certificate=file:" + certificate.certificateFile() };
		properties = StringUtils.concatenateStringArrays(properties, more);
		String prefix = "/trusted-" + System.nanoTime();
		this.instances.add(RoutedApplication.start(prefix, "p1", properties));
		this.instances.add(RoutedApplication.start(prefix, "p2", properties));
		this.http = HttpClient.newBuilder().sslContext(certificate.clientContext()).build();
		RoutedApplication.awaitSpread(this.instances.get(0), this.instances.get(1));
	}

	private HttpResponse<String> post(RoutedApplication instance) throws Exception {
		URI uri = URI.create(instance.url().replace("http:", "https:") + "/body/0");
		return this.http.send(HttpRequest.newBuilder(uri).POST(BodyPublishers.ofString("x")).build(),
				BodyHandlers.ofString());
	}

}
