package dev.sm.internal.peer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import dev.sm.internal.peer.Reply.Outcome;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.io.HttpServerConnection;
import org.apache.hc.core5.io.Closer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lifelines that other instances keep to this one. A lifeline is a connection that
 * only the end of this process closes in the orderly way, with a FIN: the kernel sends
 * that after the last thread has gone. So a watcher that reads the end of the stream
 * knows that this process holds no shard any more. Thread-safe.
 * <p>
 * Any other FIN would give shards a second owner. These rules prevent one:
 * <ul>
 * <li>While the process lives, it closes a lifeline only with a reset, as firewalls do. A
 * reset or a timeout proves nothing.
 * <li>No thread serves a lifeline, so no error, such as a lack of memory, can close it.
 * <li>A proxy that dies would send a FIN. So both ends must see the same addresses and
 * ports, which they do not if a proxy lies between them.
 * </ul>
 * The watcher never writes, because unread data would turn the FIN into a reset.
 */
final class Lifelines {

	/** The target of the request that turns a connection into a lifeline. */
	static final String TARGET = "lifeline";

	private static final Logger logger = LoggerFactory.getLogger(Lifelines.class);

	/** The TCP sockets of the open lifelines. */
	private final Set<Socket> held = new HashSet<>();

	private boolean closed;

	/**
	 * Returns the request for a lifeline, with the addresses as the watcher sees them.
	 */
	static Request request(Socket socket) {
		return new Request(TARGET, Map.of(),
				addresses(socket.getLocalAddress(), socket.getLocalPort(), socket.getInetAddress(), socket.getPort()));
	}

	/**
	 * Encodes both ends of a connection, so that the two sides can compare their views.
	 */
	private static byte[] addresses(InetAddress watcher, int watcherPort, InetAddress holder, int holderPort) {
		return (Arrays.toString(watcher.getAddress()) + watcherPort + Arrays.toString(holder.getAddress()) + holderPort)
			.getBytes(StandardCharsets.US_ASCII);
	}

	/**
	 * Answers a watcher's request, and keeps its connection as a lifeline. It refuses if
	 * the two sides see different addresses, because then a proxy lies between them.
	 */
	synchronized void accept(Request request, HttpServerConnection connection, Socket socket)
			throws IOException, HttpException {
		boolean direct = Arrays.equals(request.body(),
				addresses(socket.getInetAddress(), socket.getPort(), socket.getLocalAddress(), socket.getLocalPort()));
		if (this.closed || !direct) {
			Wire.send(connection, Reply.of(direct ? Outcome.NOT_HERE : Outcome.REFUSED, ""), true);
			return;
		}
		this.held.add(socket);
		Wire.send(connection, Reply.of(Outcome.RETURNED, ""), false);
		logger.debug("A lifeline from {} is open", socket.getRemoteSocketAddress());
	}

	synchronized boolean holds(Socket socket) {
		return this.held.contains(socket);
	}

	/**
	 * Sends a zero byte on each lifeline. Without traffic, neither end would notice that
	 * a firewall has silently dropped the connection.
	 */
	synchronized void sendHeartbeats() {
		for (Socket socket : List.copyOf(this.held)) {
			try {
				socket.getOutputStream().write(0);
			}
			catch (IOException ex) {
				reset(socket);
			}
		}
	}

	/**
	 * Resets all lifelines, and accepts no more. The process may outlive the application
	 * context, so the watchers must not get a FIN.
	 */
	synchronized void close() {
		this.closed = true;
		List.copyOf(this.held).forEach(this::reset);
	}

	/** Closes a lifeline with a TCP reset instead of a FIN, by a linger time of zero. */
	private void reset(Socket socket) {
		Closer.closeQuietly(() -> {
			socket.setSoLinger(true, 0);
			socket.close();
		});
		this.held.remove(socket);
	}

}
