package dev.sm.internal.peer;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.peer.Reply.Outcome;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.impl.io.DefaultBHttpServerConnection;
import org.apache.hc.core5.io.Closer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The server for calls from other instances. Each connection has a thread, which also
 * passes its requests to the handler. No request is read until the TLS handshake has
 * proven that the peer has the key of a registered instance. Thread-safe.
 */
final class CallServer implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(CallServer.class);

	private static final ThrottledLogger failures = new ThrottledLogger(logger, Duration.ofMinutes(1));

	private static final int DEFAULT_PORT = 7600;

	private static final int PORTS_TO_TRY = 100;

	private static final int ACCEPT_BACKLOG = 1024;

	/** How many TLS handshakes may be unfinished, since each one takes a thread. */
	private static final int MAX_HANDSHAKES = 256;

	private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(1);

	/**
	 * How long connections stay open after the port is closed. It covers the time in
	 * which a caller reuses a connection without a ping, and a second for a paused one.
	 */
	private static final Duration LINGER = Wire.VALIDATE_AFTER_INACTIVITY.plusSeconds(1);

	final Lifelines lifelines = new Lifelines();

	private final ServerSocket listener;

	private final SSLSocketFactory tls;

	private final Predicate<String> isRegistered;

	private final Peer handler;

	private final Executor threads;

	/** The TCP sockets below TLS, each with a future for the end of its thread. */
	private final Map<Socket, CompletableFuture<Boolean>> connections = new ConcurrentHashMap<>();

	/** The connections whose TLS handshake has not finished, oldest first. */
	private final Deque<Socket> handshakes = new ConcurrentLinkedDeque<>();

	/**
	 * Opens the port, but accepts nothing before the {@linkplain #start() start}.
	 * @param host {@code null} for all addresses
	 * @param port {@code null} for the first free one from 7600
	 * @param isRegistered whether a fingerprint is that of a registered instance
	 */
	CallServer(@Nullable InetAddress host, @Nullable Integer port, TlsIdentity identity, Predicate<String> isRegistered,
			Peer handler, Executor threads) {
		this.listener = (port != null) ? listen(host, port, port)
				: listen(host, DEFAULT_PORT, DEFAULT_PORT + PORTS_TO_TRY - 1);
		this.tls = identity.socketFactory(isRegistered);
		this.isRegistered = isRegistered;
		this.handler = handler;
		this.threads = threads;
	}

	private static ServerSocket listen(@Nullable InetAddress host, int port, int lastPort) {
		try {
			return new ServerSocket(port, ACCEPT_BACKLOG, host);
		}
		catch (IOException ex) {
			if (ex instanceof BindException && port < lastPort) {
				return listen(host, port + 1, lastPort);
			}
			throw new UncheckedIOException("The port " + port + " for other instances cannot be opened ("
					+ ex.getMessage() + "). Set 'sm.peers.port' to a free one", ex);
		}
	}

	int port() {
		return this.listener.getLocalPort();
	}

	void start() {
		this.threads.execute(this::acceptUntilClosed);
	}

	/**
	 * Goes on after any failure, also a lack of memory or threads. Otherwise the port
	 * would stay open, and never answer again.
	 */
	private void acceptUntilClosed() {
		while (!this.listener.isClosed()) {
			try {
				acceptNext();
			}
			catch (RuntimeException | Error ex) {
				// without memory, even the cleanup and the logging of a failure can fail
			}
		}
	}

	private void acceptNext() {
		Socket socket = null;
		try {
			socket = this.listener.accept();
			accept(socket);
		}
		catch (IOException | RuntimeException | Error ex) {
			if (socket != null) {
				release(socket);
			}
			failures.atLevel(this.listener.isClosed() ? Level.DEBUG : Level.WARN, ex.getClass().getName())
				.log("A connection for calls was not accepted. Check the limits of memory, threads and files", ex);
		}
	}

	private void accept(Socket socket) {
		CompletableFuture<Boolean> done = new CompletableFuture<>();
		this.connections.put(socket, done);
		this.handshakes.add(socket);
		if (this.handshakes.size() > MAX_HANDSHAKES) {
			// Close the oldest one, not the new one. Otherwise strangers who connect and
			// send nothing could keep real instances out.
			Closer.closeQuietly(this.handshakes.poll());
		}
		this.threads.execute(() -> {
			try {
				serve(socket);
			}
			catch (IOException | HttpException | RuntimeException ex) {
				logger.debug("The connection for calls from {} has ended", socket.getRemoteSocketAddress(), ex);
			}
			finally {
				release(socket);
				done.complete(true);
			}
		});
	}

	private void release(Socket socket) {
		// a lifeline must stay open: its watcher would take a close for a crash
		if (!this.lifelines.holds(socket)) {
			Closer.closeQuietly(socket);
		}
		this.handshakes.remove(socket);
		this.connections.remove(socket);
	}

	private void serve(Socket socket) throws IOException, HttpException {
		socket.setTcpNoDelay(true);
		socket.setSoTimeout((int) Wire.CONNECT_TIMEOUT.toMillis());
		SSLSocket secure = (SSLSocket) this.tls.createSocket(socket, null, true);
		secure.setEnabledProtocols(Wire.PROTOCOLS);
		// Guarantee R2: without a client certificate, anyone who can reach the port could
		// make calls. TLS also keeps calls from being read, changed or replayed.
		secure.setNeedClientAuth(true);
		secure.startHandshake();
		String caller = TlsIdentity.fingerprint(secure.getSession().getPeerCertificates()[0]);
		this.handshakes.remove(socket);
		socket.setSoTimeout((int) IDLE_TIMEOUT.toMillis());
		DefaultBHttpServerConnection connection = new DefaultBHttpServerConnection("https", Wire.HTTP);
		connection.bind(secure);
		boolean open = true;
		while (open) {
			open = serveNext(connection, socket, caller);
		}
	}

	/**
	 * Serves one request, and returns whether another may follow. As a variable of the
	 * loop, the request would stay in memory while the connection is idle.
	 */
	private boolean serveNext(DefaultBHttpServerConnection connection, Socket socket, String caller)
			throws IOException, HttpException {
		Request request = Wire.receive(connection);
		if (request == null) {
			return false;
		}
		// Guarantee R2: the caller is checked for each request, because a connection may
		// stay open after the caller's registration has ended.
		if (this.listener.isClosed() || !this.isRegistered.test(caller)) {
			Wire.send(connection, Reply.of(Outcome.NOT_HERE, "its owner stops, or does not know this instance"), true);
			return false;
		}
		if (request.target().equals(Lifelines.TARGET)) {
			this.lifelines.accept(request, connection, socket);
			return false;
		}
		Wire.send(connection, request.target().equals(Wire.PING.target()) ? Reply.of(Outcome.RETURNED, "")
				: this.handler.exchange(request), false);
		return true;
	}

	/**
	 * Closes the port, and after a moment the connections. A caller may not know yet that
	 * the shards have left, and still send a request. It is then told that its call has
	 * not run, and can retry. A closed connection would leave the outcome unknown.
	 */
	@Override
	public void close() {
		Closer.closeQuietly(this.listener);
		this.lifelines.close();
		Futures.await(CompletableFuture.allOf(this.connections.values().toArray(CompletableFuture<?>[]::new)), LINGER);
		this.connections.keySet().forEach(Closer::closeQuietly);
	}

}
