package dev.sm.internal.call.network;

import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.ref.Reference;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.sql.Connection;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;

import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

import dev.sm.internal.call.Peer;
import dev.sm.internal.call.Reply;
import dev.sm.internal.call.Request;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.io.Closer;
import org.jspecify.annotations.Nullable;

/**
 * Another instance, with the connections to it. They accept only the key that it has
 * registered, so a wrong address cannot lead a call astray. That key also decides which
 * of its addresses is used. Thread-safe.
 */
final class RemotePeer implements Peer {

	/** How long a failure to connect stands, so that retries cause no flood of them. */
	private static final Duration RECONNECT_DELAY = Duration.ofMillis(100);

	/**
	 * How long a probe waits on an open connection. It is short, so that a new connection
	 * is tried too before the peer counts as unreachable.
	 */
	private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

	final PeerRegistration registration;

	private final SSLSocketFactory tls;

	private final Duration replyTimeout;

	private final ExecutorService threads;

	/** Last used first, so that those which are not needed grow old and end. */
	private final Deque<PooledConnection> idle = new ConcurrentLinkedDeque<>();

	private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

	private volatile @Nullable Failure failure;

	/**
	 * The address that has led to the peer; {@code null} until then, and after a failure.
	 */
	private volatile @Nullable String host;

	private volatile boolean crashed;

	private volatile boolean cutOff;

	/** Whether a call is opening a connection. Guarded by this. */
	private boolean opening;

	/** When the peer has last answered a call. */
	private volatile long workedAt = System.nanoTime() - PROBE_TIMEOUT.toNanos();

	RemotePeer(PeerRegistration registration, Identity identity, Duration replyTimeout, ExecutorService threads) {
		this.registration = registration;
		this.tls = identity.sockets(registration.fingerprint()::equals);
		this.replyTimeout = replyTimeout;
		this.threads = threads;
	}

	@Override
	public boolean isCutOff() {
		return this.cutOff;
	}

	void setCutOff(boolean cutOff) {
		this.cutOff = cutOff;
	}

	@Override
	public Connection connect() throws IOException {
		for (PooledConnection pooled = awaitIdle(); pooled != null; pooled = awaitIdle()) {
			if (pooled.isUsable()) {
				return pooled;
			}
		}
		try {
			Failure last = this.failure;
			if (last != null && System.nanoTime() - last.at() < RECONNECT_DELAY.toNanos()) {
				throw last.cause();
			}
			return open();
		}
		finally {
			synchronized (this) {
				this.opening = false;
				notify();
			}
		}
	}

	/**
	 * Waits for an idle connection, or returns {@code null} if the caller is to open one.
	 * They are opened one at a time, so that each resumes the TLS session of the last. In
	 * a spike, full handshakes would take more processor time than the calls.
	 */
	private synchronized @Nullable PooledConnection awaitIdle() throws IOException {
		try {
			PooledConnection pooled;
			while ((pooled = this.idle.pollFirst()) == null && this.opening) {
				wait();
			}
			this.opening |= pooled == null;
			return pooled;
		}
		catch (InterruptedException ex) {
			throw new InterruptedIOException();
		}
	}

	/**
	 * Finds out whether calls reach the peer. An answer to a call shows that as well as a
	 * ping, for which a busy peer may be too slow.
	 * @return why they do not, or {@code null}
	 */
	@Nullable Exception probe() {
		long since = System.nanoTime() - Wire.FRESH.toNanos();
		Exception failure = (this.workedAt - since > 0) ? null : ping();
		return (this.workedAt - since > 0) ? null : failure;
	}

	/**
	 * Sends one ping, on a connection that calls use too.
	 * @return why it has failed, or {@code null}
	 */
	@Nullable Exception ping() {
		try {
			PooledConnection pooled = this.idle.pollFirst();
			if (pooled == null) {
				pooled = open();
			}
			else {
				pooled.ping(PROBE_TIMEOUT);
			}
			pooled.close();
			return null;
		}
		catch (IOException | RuntimeException ex) {
			return ex;
		}
	}

	/**
	 * Opens a {@linkplain Lifelines lifeline}, and blocks until the peer's process ends.
	 * @param wanted is asked at each heartbeat whether to go on
	 * @return {@code false} at once if the connection to the peer is not a direct one
	 * @throws IOException if the lifeline has ended in another way, which proves nothing
	 */
	boolean awaitEnd(BooleanSupplier wanted) throws IOException {
		PooledConnection connection = open();
		try {
			Reply.Outcome outcome = connection.exchange(Lifelines.request(connection.socket), Wire.CONNECT_TIMEOUT)
				.outcome();
			if (outcome == Reply.Outcome.REFUSED) {
				return false;
			}
			int read = 0;
			while (outcome == Reply.Outcome.RETURNED && read == 0 && wanted.getAsBoolean()) {
				read = connection.socket.getInputStream().read();
			}
			if (read >= 0) {
				throw new IOException("the lifeline was given up, or the peer has sent more than a heartbeat");
			}
			return true;
		}
		finally {
			// Java 17 shuts down the input of a TLS socket that it collects, and that
			// would look like the peer's FIN.
			Reference.reachabilityFence(connection);
			discard(connection.socket);
		}
	}

	/**
	 * Fails all calls to a peer whose process has ended. Otherwise they would wait for a
	 * timeout if its address has gone with it, as that of a container does.
	 */
	void markCrashed() {
		this.crashed = true;
		closeAll();
	}

	private PooledConnection open() throws IOException {
		if (this.crashed) {
			throw new IOException("its process has ended");
		}
		try {
			String known = this.host;
			String host = (known != null) ? known : findHost();
			PooledConnection opened = handshake(host);
			opened.ping(Wire.CONNECT_TIMEOUT);
			this.host = host;
			return opened;
		}
		catch (IOException ex) {
			this.host = null;
			this.failure = new Failure(System.nanoTime(), ex);
			throw ex;
		}
	}

	/**
	 * Returns the first of the peer's addresses at which its key answers. All are tried
	 * at once, because a firewall makes each wrong one cost a whole timeout.
	 */
	private String findHost() throws IOException {
		List<String> hosts = this.registration.hosts();
		List<Callable<String>> attempts = hosts.stream().<Callable<String>>map((host) -> () -> {
			discard(handshake(host).socket);
			return host;
		}).toList();
		try {
			return (hosts.size() == 1) ? hosts.get(0) : this.threads.invokeAny(attempts);
		}
		catch (ExecutionException ex) {
			throw new IOException("none of its addresses leads to it; the last failure was " + ex.getCause(), ex);
		}
		catch (InterruptedException ex) {
			throw new InterruptedIOException();
		}
	}

	/** Connects to an address, and fails unless the peer's key answers there. */
	private PooledConnection handshake(String host) throws IOException {
		Socket socket = SocketChannel.open().socket();
		this.sockets.add(socket);
		try {
			return new PooledConnection(socket, host);
		}
		catch (IOException ex) {
			discard(socket);
			throw ex;
		}
	}

	/** Closes the plain socket, because closing TLS may wait for a frozen peer. */
	private void discard(Socket socket) {
		this.sockets.remove(socket);
		Closer.closeQuietly(socket);
	}

	void closeIdle() {
		for (PooledConnection pooled = this.idle.poll(); pooled != null; pooled = this.idle.poll()) {
			discard(pooled.socket);
		}
	}

	/** Also ends the calls that wait for an answer. */
	void closeAll() {
		this.sockets.forEach(this::discard);
	}

	@Override
	public String toString() {
		return this.registration.toString();
	}

	private record Failure(long at, IOException cause) {
	}

	private final class PooledConnection implements Connection {

		private final Socket socket;

		private final DefaultBHttpClientConnection http = new DefaultBHttpClientConnection(Wire.HTTP);

		private long answeredAt;

		PooledConnection(Socket socket, String host) throws IOException {
			int port = RemotePeer.this.registration.port();
			this.socket = socket;
			socket.setTcpNoDelay(true);
			socket.setSoTimeout((int) Wire.CONNECT_TIMEOUT.toMillis());
			socket.connect(new InetSocketAddress(host, port), socket.getSoTimeout());
			// the fingerprint stands for the host, which need not be a valid name in TLS
			SSLSocket secure = (SSLSocket) RemotePeer.this.tls.createSocket(socket, "sm", port, true);
			secure.setEnabledProtocols(Wire.PROTOCOLS);
			secure.startHandshake();
			this.http.bind(secure, socket);
		}

		/**
		 * A process that was killed has closed its connections, which a read shows at
		 * once. One that is frozen, or whose host is gone, fails only a ping.
		 */
		boolean isUsable() {
			try {
				SocketChannel channel = this.socket.getChannel();
				channel.configureBlocking(false);
				if (channel.read(ByteBuffer.allocate(1)) != 0) {
					throw new EOFException();
				}
				channel.configureBlocking(true);
				if (System.nanoTime() - this.answeredAt >= Wire.FRESH.toNanos()) {
					ping(Wire.CONNECT_TIMEOUT);
				}
				return true;
			}
			catch (IOException ex) {
				discard(this.socket);
				return false;
			}
		}

		void ping(Duration timeout) throws IOException {
			Reply reply = exchange(Wire.PING, timeout);
			if (reply.outcome() != Reply.Outcome.RETURNED) {
				discard(this.socket);
				throw new IOException(reply.reason());
			}
		}

		@Override
		public Reply exchange(Request request) throws IOException {
			Reply reply = exchange(request, RemotePeer.this.replyTimeout);
			if (reply.outcome() == Reply.Outcome.RETURNED || reply.outcome() == Reply.Outcome.THREW) {
				RemotePeer.this.workedAt = this.answeredAt;
			}
			return reply;
		}

		private Reply exchange(Request request, Duration timeout) throws IOException {
			try {
				this.socket.setSoTimeout((int) Math.min(timeout.toMillis(), Integer.MAX_VALUE));
				Reply reply = Wire.exchange(this.http, request);
				this.answeredAt = System.nanoTime();
				return reply;
			}
			catch (IOException ex) {
				discard(this.socket);
				// the others are likely dead too, and would each cost a call its outcome
				closeIdle();
				throw ex;
			}
		}

		@Override
		public void close() {
			synchronized (RemotePeer.this) {
				RemotePeer.this.idle.addFirst(this);
				RemotePeer.this.notify();
			}
		}

	}

}
