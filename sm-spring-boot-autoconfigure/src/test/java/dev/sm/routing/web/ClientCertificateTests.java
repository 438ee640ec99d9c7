package dev.sm.routing.web;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;

import dev.sm.testkit.SelfSignedCertificate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Instances that know each other by certificates, which clients do not have.
 */
@Timeout(60)
class ClientCertificateTests {

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void theCertificateOfAnInstanceIsNeverTheClients(boolean withoutValve, @TempDir Path directory) throws Exception {
		SelfSignedCertificate certificate = SelfSignedCertificate.create(directory);
		String bundle = "spring.ssl.bundle.pem.instances.";
		String[] properties = { "server.ssl.bundle=instances", "server.ssl.client-auth=want",
				"sm.routing.forward.ssl.bundle=instances", "server.servlet.session.tracking-modes=ssl",
				"test.without-valve=" + withoutValve,
				bundle + "keystore.certificate=file:" + certificate.certificateFile(),
				bundle + "keystore.private-key=file:" + certificate.keyFile(),
				bundle + "truststore.certificate=file:" + certificate.certificateFile() };
		String prefix = "/certificates-" + withoutValve;
		HttpClient client = HttpClient.newBuilder().sslContext(certificate.clientContext()).build();
		try (RoutedApplication first = RoutedApplication.start(prefix, "p1", properties);
				RoutedApplication second = RoutedApplication.start(prefix, "p2", properties)) {
			Awaitility.await()
				.atMost(Duration.ofSeconds(30))
				.until(() -> first.handler().added.size() == 4 && second.handler().added.size() == 4);
			for (String shard : second.handler().added) {
				assertThat(get(client, first, "/certificate/" + shard)).isEqualTo("p2 none");
			}
			if (!withoutValve) {
				String shard = second.handler().added.iterator().next();
				HttpClient stranger = HttpClient.newBuilder().sslContext(certificate.clientContext()).build();
				assertThat(get(client, first, "/session/" + shard)).startsWith("p2 ")
					.as("the session of another client")
					.isNotEqualTo(get(stranger, first, "/session/" + shard));
			}
		}
	}

	private static String get(HttpClient client, RoutedApplication at, String path) throws Exception {
		URI uri = URI.create(at.url().replace("http:", "https:") + path);
		return client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).body();
	}

}
