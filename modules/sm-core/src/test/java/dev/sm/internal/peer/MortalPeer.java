package dev.sm.internal.peer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.peer.Reply.Outcome;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.impl.io.DefaultBHttpServerConnection;
import org.apache.hc.core5.io.Closer;

/**
 * The port of an instance whose process a test can end. It answers every request, and
 * closes its sockets as the kernel would.
 */
final class MortalPeer implements AutoCloseable {

	private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	final TlsIdentity identity = TlsIdentity.generate();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final ServerSocket listener;

	private final List<Socket> sockets = new CopyOnWriteArrayList<>();

	private final BlockingQueue<Socket> lifelines = new LinkedBlockingQueue<>();

	private volatile boolean answering = true;

	MortalPeer() throws IOException {
		this.listener = new ServerSocket(0, 0, LOOPBACK);
		this.threads.submit(this::acceptUntilClosed);
	}

	PeerRegistration registration(String session) {
		return new PeerRegistration(session, "mortal", this.identity.fingerprint(), List.of(LOOPBACK.getHostAddress()),
				this.listener.getLocalPort(), Set.of());
	}

	/** Waits for the next lifeline, and returns this end of it. */
	Socket awaitLifeline() throws InterruptedException {
		return Objects.requireNonNull(this.lifelines.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS), "no lifeline");
	}

	/** Lets all further requests fail, but leaves the lifeline open. */
	void stopAnswering() {
		this.answering = false;
	}

	void crash() {
		stopAnswering();
		Closer.closeQuietly(this.listener);
		this.sockets.forEach(Closer::closeQuietly);
	}

	private Void acceptUntilClosed() throws IOException {
		while (true) {
			Socket socket = this.listener.accept();
			socket.setTcpNoDelay(true);
			this.sockets.add(socket);
			this.threads.submit(() -> serve(socket));
		}
	}

	private Void serve(Socket socket) throws IOException, HttpException {
		try (socket) {
			DefaultBHttpServerConnection connection = new DefaultBHttpServerConnection("https", Wire.HTTP);
			connection.bind(this.identity.socketFactory((anyone) -> true).createSocket(socket, null, true));
			Request request = Wire.receive(connection);
			while (request != null && this.answering) {
				Wire.send(connection, Reply.of(Outcome.RETURNED, ""), false);
				if (request.target().equals(Lifelines.TARGET)) {
					this.lifelines.add(socket);
				}
				request = Wire.receive(connection);
			}
			return null;
		}
	}

	@Override
	public void close() {
		crash();
		this.threads.shutdown();
		// a socket is closed only when the thread that reads it has woken up
		Threads.awaitTermination(this.threads, TIMEOUT);
	}

}
