package dev.sm.internal.routing.forward;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

import org.apache.hc.core5.concurrent.FutureCallback;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpRequest;
import org.apache.hc.core5.reactor.IOEventHandler;
import org.apache.hc.core5.reactor.IOSession;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.Nullable;

/**
 * Handshake of a forwarded WebSocket with its owner. The response decides whether the
 * connection becomes a WebSocket.
 */
public final class SocketHandshake implements IOEventHandler, FutureCallback<IOSession> {

	private static final int BUFFER_SIZE = 65536;

	private static final int SWITCHING_PROTOCOLS = 101;

	private final CompletableFuture<SocketHandshake> response = new CompletableFuture<>();

	private final Set<SocketRelay> relays;

	private final ByteBuffer request;

	private final ByteArrayOutputStream received = new ByteArrayOutputStream();

	private volatile @Nullable IOSession session;

	private volatile boolean closed;

	private byte[] head = {};

	private byte[] rest = {};

	/**
	 * Creates a handshake.
	 * @param relays receives the relay of the WebSocket as long as it is open
	 */
	SocketHandshake(HttpRequest request, Set<SocketRelay> relays) {
		this.relays = relays;
		StringBuilder head = new StringBuilder(request.getMethod() + " " + request.getPath() + " HTTP/1.1\r\n");
		for (Header header : request.getHeaders()) {
			head.append(header.getName()).append(": ").append(header.getValue()).append("\r\n");
		}
		this.request = ByteBuffer.wrap(head.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1));
	}

	/** Returns a future that completes when the owner has responded. */
	CompletableFuture<SocketHandshake> response() {
		return this.response;
	}

	/** Returns the status of the owner's response. */
	public int status() {
		return Integer.parseInt(lines()[0].split(" ", 3)[1]);
	}

	private String[] lines() {
		return new String(this.head, StandardCharsets.ISO_8859_1).split("\r\n");
	}

	/** Whether the connection becomes a WebSocket. */
	public boolean isUpgraded() {
		return status() == SWITCHING_PROTOCOLS;
	}

	/**
	 * Returns the start of the owner's response.
	 * @return the status line and the headers, as they were received
	 */
	public byte[] head() {
		return this.head;
	}

	/**
	 * Passes on the headers of the owner's response. After a rejection, these are not
	 * those of the connection to the owner.
	 * @param action called with the name and the value of each header
	 */
	public void headers(BiConsumer<String, String> action) {
		boolean upgraded = isUpgraded();
		for (String line : Arrays.asList(lines()).subList(1, lines().length)) {
			String[] header = line.split(":", 2);
			if (header.length == 2 && (upgraded || !ForwardedHeaders.isHopByHop(header[0].toLowerCase(Locale.ROOT)))) {
				action.accept(header[0], header[1].strip());
			}
		}
	}

	/** Returns the connection to the owner, once it has responded. */
	IOSession session() {
		return Objects.requireNonNull(this.session, "the owner must have responded");
	}

	Set<SocketRelay> relays() {
		return this.relays;
	}

	/** Returns the data that the owner has sent since its response. */
	byte[] rest() {
		return this.rest;
	}

	/** Closes the connection to the owner. */
	public void close() {
		this.closed = true;
		IOSession session = this.session;
		if (session != null) {
			session.close();
		}
	}

	@Override
	public void completed(IOSession connected) {
		this.session = connected;
		if (this.closed) {
			connected.close();
			return;
		}
		connected.setSocketTimeout(Timeout.DISABLED);
		connected.upgrade(this);
		connected.setEvent(SelectionKey.OP_WRITE);
	}

	@Override
	public void failed(Exception cause) {
		this.response.completeExceptionally(cause);
	}

	@Override
	public void cancelled() {
		this.response.cancel(false);
	}

	@Override
	public void connected(IOSession session) {
		session.setEvent(SelectionKey.OP_WRITE);
	}

	@Override
	public void outputReady(IOSession session) throws IOException {
		session.write(this.request);
		if (!this.request.hasRemaining()) {
			session.clearEvent(SelectionKey.OP_WRITE);
		}
	}

	@Override
	public void inputReady(IOSession session, @Nullable ByteBuffer source) throws IOException {
		ByteBuffer buffer = (source != null) ? source : ByteBuffer.allocate(BUFFER_SIZE);
		if (source == null && session.read(buffer) < 0) {
			disconnected(session);
			return;
		}
		byte[] bytes = new byte[((source != null) ? source : buffer.flip()).remaining()];
		buffer.get(bytes);
		this.received.writeBytes(bytes);
		String text = this.received.toString(StandardCharsets.ISO_8859_1);
		int end = text.indexOf("\r\n\r\n");
		if (end >= 0) {
			// the following data belongs to the WebSocket
			session.clearEvent(SelectionKey.OP_READ);
			this.head = Arrays.copyOf(this.received.toByteArray(), end + 4);
			this.rest = Arrays.copyOfRange(this.received.toByteArray(), end + 4, this.received.size());
			this.response.complete(this);
		}
		else if (this.received.size() > Forwarder.MAX_HEAD) {
			disconnected(session);
		}
	}

	@Override
	public void timeout(IOSession session, Timeout timeout) {
		disconnected(session);
	}

	@Override
	public void exception(IOSession session, Exception cause) {
		this.response.completeExceptionally(cause);
	}

	@Override
	public void disconnected(IOSession session) {
		this.response.completeExceptionally(new IOException("the owner did not respond"));
	}

}
