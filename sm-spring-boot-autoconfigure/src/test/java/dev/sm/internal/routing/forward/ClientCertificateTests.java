package dev.sm.internal.routing.forward;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;

import dev.sm.fixture.SelfSignedCertificate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.ssl.SslBundles;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Instances that know each other by certificates, which clients do not have.
 */
@Timeout(60)
class ClientCertificateTests {

	@ParameterizedTest
	@ValueSource(strings = { "tomcat", "jetty", "without-valve", "webflux" })
	void theCertificateOfAnInstanceIsNeverTheClients(String server, @TempDir Path directory) throws Exception {
		SelfSignedCertificate certificate = SelfSignedCertificate.create(directory);
		String bundle = "spring.ssl.bundle.pem.instances.";
		String[] properties = { "server.ssl.bundle=instances", "server.ssl.client-auth=want",
				"sm.routing.forward.ssl.bundle=instances",
				"server.servlet.session.tracking-modes=" + (server.equals("jetty") ? "cookie" : "ssl"),
				"server.forward-headers-strategy=" + (server.equals("webflux") ? "none" : "native"),
				"sm.routing.forward.routes.sockets.path=/socket/{id}", "sm.routing.forward.routes.sockets.key=path:id",
				"sm.routing.forward.routes.sockets.shard-id=true", "test.certificate-login=" + server.equals("tomcat"),
				"test.without-valve=" + server.equals("without-valve"),
				bundle + "keystore.certificate=file:" + certificate.certificateFile(),
				bundle + "keystore.private-key=file:" + certificate.keyFile(),
				bundle + "truststore.certificate=file:" + certificate.certificateFile() };
		String prefix = "/certificates-" + server;
		HttpClient client = HttpClient.newBuilder().sslContext(certificate.clientContext()).build();
		try (RoutedApplication first = start(server, prefix, "p1", properties);
				RoutedApplication second = start(server, prefix, "p2", properties)) {
			RoutedApplication.awaitSpread(first, second);
			HttpClient certified = HttpClient.newBuilder()
				.sslContext(first.bean(SslBundles.class).getBundle("instances").createSslContext())
				.build();
			for (String shard : second.handler().added) {
				assertThat(get(client, first, "/certificate/" + shard)).isEqualTo("p2 none");
				assertThat(get(certified, first, "/certificate/" + shard)).isEqualTo("p2 CN=127.0.0.1");
			}
			if (!server.equals("webflux")) {
				String path = "/client/" + second.handler().added.iterator().next();
				assertThat(get(client, first, path, "X-Forwarded-For", "203.0.113.7", "X-Forwarded-Proto", "http",
						"X-Forwarded-Host", "shop.example", "X-Forwarded-Port", "81"))
					.isEqualTo("203.0.113.7 http://shop.example:81" + path + " false");
			}
			else {
				assertThat(echo(client, first, "/socket/" + second.handler().added.iterator().next()))
					.isEqualTo("at p2hello");
			}
			if (server.equals("tomcat")) {
				String shard = second.handler().added.iterator().next();
				assertThat(get(client, first, "/login/" + shard)).doesNotContain("CN=");
				assertThat(get(certified, first, "/login/" + shard)).isEqualTo("CN=127.0.0.1 null");
				HttpClient stranger = HttpClient.newBuilder().sslContext(certificate.clientContext()).build();
				assertThat(get(client, first, "/session/" + shard)).startsWith("p2 ")
					.as("the session of another client")
					.isNotEqualTo(get(stranger, first, "/session/" + shard));
			}
		}
	}

	/** https://github.com/icing/mod_tls/issues/8 */
	private static String echo(HttpClient client, RoutedApplication at, String path) throws Exception {
		StringBuffer heard = new StringBuffer();
		WebSocket socket = client.newWebSocketBuilder()
			.buildAsync(URI.create(at.url().replace("http:", "wss:") + path), new WebSocket.Listener() {
				@Override
				public CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean last) {
					heard.append(text);
					return WebSocket.Listener.super.onText(socket, text, last);
				}
			})
			.get();
		Awaitility.await().until(() -> !heard.isEmpty());
		socket.sendText("hello", true);
		Awaitility.await().until(() -> heard.toString().endsWith("hello"));
		socket.abort();
		return heard.toString();
	}

	private static String get(HttpClient client, RoutedApplication at, String path, String... headers)
			throws Exception {
		URI uri = URI.create(at.url().replace("http:", "https:") + path);
		HttpRequest.Builder request = HttpRequest.newBuilder(uri);
		return client.send(((headers.length > 0) ? request.headers(headers) : request).build(), BodyHandlers.ofString())
			.body();
	}

	private static RoutedApplication start(String server, String prefix, String id, String... properties) {
		return switch (server) {
			case "webflux" -> WebFluxApplication.start(prefix, id, properties);
			case "jetty" -> RoutedApplication.startOnJetty(prefix, id, properties);
			default -> RoutedApplication.start(prefix, id, properties);
		};
	}

}
