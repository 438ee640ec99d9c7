package dev.sm.internal.routing.forward;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

import dev.sm.fixture.SelfSignedCertificate;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.Message;
import org.apache.hc.core5.http.impl.bootstrap.HttpAsyncRequester;
import org.apache.hc.core5.http.nio.entity.StringAsyncEntityConsumer;
import org.apache.hc.core5.http.nio.support.BasicRequestProducer;
import org.apache.hc.core5.http.nio.support.BasicResponseConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An owner renews its TLS keys, as Tomcat does when a login asks for a certificate.
 */
@Timeout(60)
class KeyUpdateTests {

	@Test
	void aResponseThatArrivesTogetherWithAKeyUpdateIsRead(@TempDir Path directory) throws Exception {
		SelfSignedCertificate certificate = SelfSignedCertificate.create(directory);
		SSLContext tls = SslBundle
			.of(new PemSslStoreBundle(PemSslStoreDetails.forCertificate("file:" + certificate.certificateFile())
				.withPrivateKey("file:" + certificate.keyFile()), null))
			.createSslContext();
		try (Owner owner = new Owner(); HttpAsyncRequester client = Forwarder.client(certificate.clientContext())) {
			client.start();
			Future<Message<HttpResponse, String>> response = client.execute(
					new BasicRequestProducer("GET", URI.create("https://127.0.0.1:" + owner.getLocalPort())),
					new BasicResponseConsumer<>(new StringAsyncEntityConsumer()),
					org.apache.hc.core5.util.Timeout.DISABLED, null);
			try (SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket(owner.accept(), null, true)) {
				assertThat(socket.getInputStream().read()).isEqualTo('G');
				owner.corked = true;
				socket.startHandshake();
				owner.corked = false;
				socket.getOutputStream()
					.write("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok".getBytes(StandardCharsets.US_ASCII));
				assertThat(response.get(20, TimeUnit.SECONDS).getBody()).isEqualTo("ok");
			}
		}
	}

	/** Holds back what is written while it is corked. */
	private static final class Owner extends ServerSocket {

		private boolean corked;

		Owner() throws IOException {
			super(0, 1, InetAddress.getLoopbackAddress());
		}

		@Override
		public Socket accept() throws IOException {
			Socket socket = new Socket() {

				@Override
				public OutputStream getOutputStream() throws IOException {
					return new BufferedOutputStream(super.getOutputStream()) {

						@Override
						public synchronized void flush() throws IOException {
							if (!Owner.this.corked) {
								super.flush();
							}
						}

					};
				}

			};
			implAccept(socket);
			return socket;
		}

	}

}
