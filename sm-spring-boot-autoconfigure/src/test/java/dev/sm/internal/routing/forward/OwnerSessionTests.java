package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;

import javax.net.ssl.SSLContext;

import dev.sm.fixture.SelfSignedCertificate;
import org.apache.hc.core5.http.HttpRequest;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.Message;
import org.apache.hc.core5.http.impl.bootstrap.HttpAsyncRequester;
import org.apache.hc.core5.http.message.BasicHttpResponse;
import org.apache.hc.core5.http.nio.AsyncEntityProducer;
import org.apache.hc.core5.http.nio.DataStreamChannel;
import org.apache.hc.core5.http.nio.entity.StringAsyncEntityConsumer;
import org.apache.hc.core5.http.nio.support.BasicRequestProducer;
import org.apache.hc.core5.http.nio.support.BasicResponseConsumer;
import org.apache.hc.core5.http.protocol.HttpCoreContext;
import org.apache.hc.core5.http.support.BasicRequestBuilder;
import org.apache.hc.core5.reactor.IOSession;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.given;
import static org.mockito.BDDMockito.willAnswer;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.verify;

@Timeout(60)
class OwnerSessionTests {

	private static final String BODY = "x".repeat(20_000);

	/** https://github.com/junkurihara/rust-rpxy/pull/596 */
	@Test
	void nothingIsReadWhileTheClientHasNoRoom() throws Exception {
		IOSession socket = mock();
		given(socket.isOpen()).willReturn(true);
		given(socket.read(any())).willReturn(1);
		given(socket.getEventMask()).willReturn(SelectionKey.OP_WRITE, SelectionKey.OP_READ);
		IOSession session = new OwnerSession(socket);
		assertThat(session.read(ByteBuffer.allocate(1))).isZero();
		assertThat(session.read(ByteBuffer.allocate(1))).isOne();
	}

	/** https://github.com/cloudfoundry/gorouter/issues/212 */
	@Test
	void aResponseOutlivesTheResetOfAnUnreadUpload() throws Exception {
		assertResponsesOutliveAReset(null);
	}

	@Test
	@Tag("full")
	void aResponseOutlivesTheResetWithTls(@TempDir Path directory) throws Exception {
		SelfSignedCertificate certificate = SelfSignedCertificate.create(directory);
		PemSslStoreDetails trusted = PemSslStoreDetails.forCertificate("file:" + certificate.certificateFile());
		PemSslStoreDetails key = trusted.withPrivateKey("file:" + certificate.keyFile());
		assertResponsesOutliveAReset(SslBundle.of(new PemSslStoreBundle(key, trusted)).createSslContext());
	}

	@Test
	void aTimeoutDoesNotMixItsResponseWithTheOwners() throws Exception {
		ForwardedRequest forwarded = mock();
		Exchange exchange = new Exchange(forwarded, mock(), 1, BasicRequestBuilder.get("/").build(), null);
		TimeoutException timeout = new TimeoutException();
		given(forwarded.startResponse(any(), any(), any())).will((call) -> {
			CompletableFuture.runAsync(() -> exchange.abort(timeout)).join();
			verify(forwarded, never()).failed(any(), any());
			return null;
		});

		exchange.consumeResponse(new BasicHttpResponse(200), null, HttpCoreContext.create());

		verify(forwarded).failed(exchange, timeout);
	}

	private static void assertResponsesOutliveAReset(@Nullable SSLContext tls) throws Exception {
		try (HttpAsyncRequester http = Forwarder.client(tls)) {
			http.start();
			for (boolean writes : new boolean[] { true, false }) {
				assertThat(upload(http, tls, writes, "Content-Length: 20000\r\n\r\n" + BODY)).isEqualTo("413 " + BODY);
				assertThat(upload(http, tls, writes, "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n1\r\nb\r\n0\r\n\r\n"))
					.isEqualTo("413 ab");
				for (String cut : new String[] { "Content-Length: 9\r\n\r\nab", "Connection: close\r\n\r\nab" }) {
					assertThatExceptionOfType(ExecutionException.class).as(cut)
						.isThrownBy(() -> upload(http, tls, writes, cut))
						.withCauseInstanceOf(IOException.class);
				}
			}
		}
	}

	/**
	 * The owner answers and resets the connection while the client's only thread for it
	 * waits.
	 * @param writes whether a write finds the reset, or else a read
	 */
	private static String upload(HttpAsyncRequester http, @Nullable SSLContext tls, boolean writes, String response)
			throws Exception {
		CompletableFuture<Void> asked = new CompletableFuture<>();
		CompletableFuture<Void> reset = new CompletableFuture<>();
		AsyncEntityProducer body = mock();
		willAnswer((call) -> {
			asked.complete(null);
			reset.join();
			return writes ? call.<DataStreamChannel>getArgument(0).write(ByteBuffer.allocate(8192)) : null;
		}).given(body).produce(any());
		try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
			HttpRequest request = BasicRequestBuilder
				.post(((tls != null) ? "https" : "http") + "://127.0.0.1:" + server.getLocalPort())
				.addHeader("Expect", "100-continue")
				.addHeader("Content-Length", "1000000000")
				.build();
			Future<Message<HttpResponse, String>> result = http.execute(new BasicRequestProducer(request, body),
					new BasicResponseConsumer<>(new StringAsyncEntityConsumer()),
					org.apache.hc.core5.util.Timeout.DISABLED, null);
			try (Socket socket = server.accept()) {
				socket.setTcpNoDelay(true);
				socket.setSoLinger(true, 0);
				Socket owner = (tls != null) ? tls.getSocketFactory().createSocket(socket, null, false) : socket;
				assertThat(owner.getInputStream().read()).isEqualTo('P');
				owner.getOutputStream().write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
				asked.get();
				owner.getOutputStream().write(("HTTP/1.1 413 X\r\n" + response).getBytes(StandardCharsets.US_ASCII));
			}
			finally {
				reset.complete(null);
			}
			return result.get().getHead().getCode() + " " + result.get().getBody();
		}
	}

}
