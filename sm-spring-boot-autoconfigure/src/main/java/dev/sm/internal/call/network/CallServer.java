package dev.sm.internal.call.network;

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
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;

import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

import dev.sm.internal.call.Peer;
import dev.sm.internal.call.Reply;
import dev.sm.internal.call.Reply.Outcome;
import dev.sm.internal.call.Request;
import dev.sm.internal.concurrent.Futures;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.impl.io.DefaultBHttpServerConnection;
import org.apache.hc.core5.io.Closer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The port on which an instance takes calls. Each connection has a thread, which also
 * runs the methods. Nothing is read from a peer that has not proven a registered key.
 * Thread-safe.
 */
final class CallServer implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(CallServer.class);

	private static final int DEFAULT_PORT = 7600;

	private static final int PORTS_TO_TRY = 100;

	private static final int BACKLOG = 1024;

	private static final int MAX_HANDSHAKES = 256;

	private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(1);

	/** The time in which a caller skips the ping, and more for one that was paused. */
	private static final Duration LINGER = Wire.FRESH.plusSeconds(1);

	final Lifelines lifelines = new Lifelines();

	private final ServerSocket listener;

	private final SSLSocketFactory tls;

	private final Predicate<String> registered;

	private final Peer handler;

	private final Executor threads;

	/** The plain sockets, each with a future that completes when its thread is done. */
	private final Map<Socket, CompletableFuture<Boolean>> connections = new ConcurrentHashMap<>();

	/** The connections whose peer has proven nothing yet, oldest first. */
	private final Deque<Socket> handshakes = new ConcurrentLinkedDeque<>();

	/**
	 * Opens the port, but accepts nothing before the {@linkplain #start() start}.
	 * @param host {@code null} for all addresses
	 * @param port {@code null} for the first free one from 7600
	 * @param registered whether a fingerprint is that of a registered instance
	 */
	CallServer(@Nullable InetAddress host, @Nullable Integer port, Identity identity, Predicate<String> registered,
			Peer handler, Executor threads) {
		this.listener = (port != null) ? listen(host, port, port)
				: listen(host, DEFAULT_PORT, DEFAULT_PORT + PORTS_TO_TRY - 1);
		this.tls = identity.sockets(registered);
		this.registered = registered;
		this.handler = handler;
		this.threads = threads;
	}

	private static ServerSocket listen(@Nullable InetAddress host, int port, int lastPort) {
		try {
			return new ServerSocket(port, BACKLOG, host);
		}
		catch (IOException ex) {
			if (ex instanceof BindException && port < lastPort) {
				return listen(host, port + 1, lastPort);
			}
			throw new UncheckedIOException("The port " + port + " for other instances cannot be opened ("
					+ ex.getMessage() + "). Set 'sm.calls.port' to a free one", ex);
		}
	}

	int port() {
		return this.listener.getLocalPort();
	}

	void start() {
		this.threads.execute(() -> {
			while (!this.listener.isClosed()) {
				try {
					accept(this.listener.accept());
				}
				catch (IOException | RejectedExecutionException ex) {
					logger.debug("A connection for calls was not accepted", ex);
				}
			}
		});
	}

	private void accept(Socket socket) {
		CompletableFuture<Boolean> done = new CompletableFuture<>();
		this.connections.put(socket, done);
		this.handshakes.add(socket);
		if (this.handshakes.size() > MAX_HANDSHAKES) {
			// the oldest, so that strangers who say nothing cannot keep instances out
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
				if (!this.lifelines.holds(socket)) {
					Closer.closeQuietly(socket);
				}
				this.handshakes.remove(socket);
				this.connections.remove(socket);
				done.complete(true);
			}
		});
	}

	private void serve(Socket socket) throws IOException, HttpException {
		socket.setTcpNoDelay(true);
		socket.setSoTimeout((int) Wire.CONNECT_TIMEOUT.toMillis());
		SSLSocket secure = (SSLSocket) this.tls.createSocket(socket, null, true);
		secure.setEnabledProtocols(Wire.PROTOCOLS);
		secure.setNeedClientAuth(true);
		secure.startHandshake();
		String caller = Identity.fingerprint(secure.getSession().getPeerCertificates()[0]);
		this.handshakes.remove(socket);
		socket.setSoTimeout((int) IDLE_TIMEOUT.toMillis());
		DefaultBHttpServerConnection connection = new DefaultBHttpServerConnection("https", Wire.HTTP);
		connection.bind(secure);
		for (Request request = Wire.receive(connection); request != null; request = Wire.receive(connection)) {
			// for each request, because a connection may outlast its caller's
			// registration
			if (this.listener.isClosed() || !this.registered.test(caller)) {
				Wire.send(connection, Reply.of(Outcome.NOT_HERE, "its owner stops, or does not know this instance"),
						true);
				return;
			}
			if (request.target().equals(Lifelines.TARGET)) {
				this.lifelines.accept(request, connection, socket);
				return;
			}
			Wire.send(connection, request.target().equals(Wire.PING.target()) ? Reply.of(Outcome.RETURNED, "")
					: this.handler.exchange(request), false);
		}
	}

	/**
	 * Closes the port. Connections stay for a moment, because a caller may not know yet
	 * that the shards have left. It must hear that its call has not run, where a closed
	 * connection would leave that unknown.
	 */
	@Override
	public void close() {
		Closer.closeQuietly(this.listener);
		this.lifelines.close();
		Futures.await(CompletableFuture.allOf(this.connections.values().toArray(CompletableFuture<?>[]::new)), LINGER);
		this.connections.keySet().forEach(Closer::closeQuietly);
	}

}
