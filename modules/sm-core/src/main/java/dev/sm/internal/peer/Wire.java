package dev.sm.internal.peer;

import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

import dev.sm.internal.peer.Reply.Outcome;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpEntityContainer;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpHeaders;
import org.apache.hc.core5.http.HttpMessage;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.io.HttpClientConnection;
import org.apache.hc.core5.http.io.HttpServerConnection;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.http.io.entity.EntityUtils;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.apache.hc.core5.http.message.BasicClassicHttpResponse;
import org.apache.hc.core5.io.CloseMode;
import org.jspecify.annotations.Nullable;

/**
 * The wire format: how requests and replies are written as HTTP/1.1 messages, with the
 * settings that client and server must agree on.
 */
final class Wire {

	static final String[] PROTOCOLS = { "TLSv1.3" };

	/** How long a handshake or a ping may wait for the other end. */
	static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

	/**
	 * An empty request. Its reply shows that the peer is alive and accepts this instance.
	 * It tests a connection before a call is sent, because a call on a dead connection
	 * would end with an unknown outcome.
	 */
	static final Request PING = new Request("", Map.of(), new byte[0]);

	/**
	 * A pooled connection without a reply for this long is pinged before its next call.
	 */
	static final Duration VALIDATE_AFTER_INACTIVITY = Duration.ofMillis(500);

	/**
	 * Sets no limit on a header's length, because one holds all authorities of a user.
	 */
	static final Http1Config HTTP = Http1Config.custom().setMaxLineLength(-1).build();

	private static final String OUTCOME_HEADER = "Sm-Outcome";

	private static final String LOCK_WAIT_HEADER = "Sm-Lock-Wait";

	private Wire() {
	}

	static Reply exchange(HttpClientConnection connection, Request request) throws IOException {
		try {
			ClassicHttpRequest message = new BasicClassicHttpRequest("POST", null, null,
					"/" + encode(request.target()));
			request.headers().forEach((name, value) -> message.addHeader(name, encode(value)));
			connection.sendRequestHeader(withBody(message, request.body()));
			connection.sendRequestEntity(message);
			connection.flush();
			ClassicHttpResponse response = connection.receiveResponseHeader();
			connection.receiveResponseEntity(response);
			Reply reply = new Reply(Outcome.valueOf(response.getHeader(OUTCOME_HEADER).getValue()), bodyOf(response),
					Long.parseLong(response.getHeader(LOCK_WAIT_HEADER).getValue()));
			// the server sends this header only as "Connection: close"
			if (response.containsHeader(HttpHeaders.CONNECTION)) {
				connection.close(CloseMode.IMMEDIATE);
			}
			return reply;
		}
		catch (HttpException | RuntimeException ex) {
			throw new IOException("no reply to a call: " + ex, ex);
		}
	}

	/** Returns the next request, or {@code null} if the caller has closed. */
	static @Nullable Request receive(HttpServerConnection connection) throws IOException, HttpException {
		ClassicHttpRequest message = connection.receiveRequestHeader();
		if (message == null) {
			return null;
		}
		connection.receiveRequestEntity(message);
		// names are case-sensitive, as they are in a local call
		Map<String, String> headers = new HashMap<>();
		for (Header header : message.getHeaders()) {
			headers.put(header.getName(), decode(header.getValue()));
		}
		return new Request(decode(message.getPath().substring(1)), headers, bodyOf(message));
	}

	/**
	 * Writes a reply. Its status is always 200, and a header has the outcome.
	 * @param last whether the connection is closed afterwards
	 */
	static void send(HttpServerConnection connection, Reply reply, boolean last) throws IOException, HttpException {
		ClassicHttpResponse response = new BasicClassicHttpResponse(200);
		if (last) {
			response.addHeader(HttpHeaders.CONNECTION, "close");
		}
		response.addHeader(OUTCOME_HEADER, reply.outcome().name());
		response.addHeader(LOCK_WAIT_HEADER, reply.lockWaitNanos());
		connection.sendResponseHeader(withBody(response, reply.body()));
		connection.sendResponseEntity(response);
		connection.flush();
	}

	private static <M extends HttpMessage & HttpEntityContainer> M withBody(M message, byte[] body) {
		message.addHeader(HttpHeaders.CONTENT_LENGTH, Integer.toString(body.length));
		message.setEntity(new ByteArrayEntity(body, null));
		return message;
	}

	private static byte[] bodyOf(HttpEntityContainer message) throws IOException {
		return (message.getEntity() != null) ? EntityUtils.toByteArray(message.getEntity()) : new byte[0];
	}

	private static String encode(String text) {
		return URLEncoder.encode(text, StandardCharsets.UTF_8);
	}

	private static String decode(String text) {
		return URLDecoder.decode(text, StandardCharsets.UTF_8);
	}

}
