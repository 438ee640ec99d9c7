package dev.sm.internal.routing.forward;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;

import org.eclipse.jetty.http2.frames.SettingsFrame;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What {@link KindsOfRequestTests} expects, with Jetty.
 */
@Tag("full")
class JettyKindsOfRequestTests extends KindsOfRequestTests {

	@Override
	RoutedApplication start(String prefix, String id, String... properties) {
		return RoutedApplication.startOnJetty(prefix + "-jetty", id, properties);
	}

	/** https://github.com/elazarl/goproxy/issues/801 */
	@Test
	void aFrameMayComeWithTheHandshake() throws Exception {
		try (Socket socket = connect()) {
			socket.getOutputStream()
				.write((handshake("/socket/" + this.shards.get(0), "Upgrade") + "\u0081\u0085\0\0\0\0early")
					.getBytes(StandardCharsets.ISO_8859_1));
			assertThat(new Scanner(socket.getInputStream(), StandardCharsets.ISO_8859_1).findWithinHorizon("early", 0))
				.isNotNull();
		}
	}

	/** https://github.com/Start9Labs/start-technologies/issues/3775 */
	@Test
	void socketsOverHttp2AreNotOffered() throws Exception {
		try (Socket socket = connect()) {
			socket.getOutputStream()
				.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(StandardCharsets.ISO_8859_1));
			DataInputStream frame = new DataInputStream(socket.getInputStream());
			int length = frame.readInt() >> 8;
			frame.skipNBytes(5);
			Map<Integer, Integer> settings = new HashMap<>();
			for (int read = 0; read < length; read += 6) {
				settings.put(frame.readUnsignedShort(), frame.readInt());
			}
			assertThat(settings).isNotEmpty().doesNotContainEntry(SettingsFrame.ENABLE_CONNECT_PROTOCOL, 1);
		}
	}

	@Test
	void aSocketKnowsItsClient() throws Exception {
		try (Socket socket = connect()) {
			socket.getOutputStream()
				.write(handshake("/socket/" + this.shards.get(0), "Upgrade").getBytes(StandardCharsets.ISO_8859_1));
			new Scanner(socket.getInputStream(), StandardCharsets.ISO_8859_1).findWithinHorizon("at p1", 0);
			assertThat(this.owner.bean(KindsApplication.JettyEcho.class).client)
				.isEqualTo(socket.getLocalSocketAddress());
		}
	}

	@Test
	void anUploadThatIsNotReadFailsNoOtherRequest() throws Exception {
		String start = "POST /unchanged/" + this.shards.get(0) + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n";
		for (int round = 0; round < 200; round++) {
			client.sendAsync(request(this.other, "/unchanged/" + this.shards.get(0))
				.POST(BodyPublishers.ofByteArray(new byte[20_000]))
				.build(), BodyHandlers.discarding());
			assertThat(raw(this.other, start + "Content-Length: 0\r\n\r\n")).startsWith("HTTP/1.1 304");
		}
	}

	private Socket connect() throws IOException {
		Socket socket = new Socket("127.0.0.1", URI.create(this.other.url()).getPort());
		socket.setSoTimeout(30_000);
		return socket;
	}

}
