package dev.sm.benchmarks;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

import dev.sm.internal.concurrent.Threads;

/**
 * Proxy that counts the statements of PostgreSQL's clients, and delays them as a distant
 * server would. It reads their messages, so they must not use TLS.
 */
public final class PostgreSqlProxy {

	private final ServerSocket listener = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());

	/** Daemon threads, so that a benchmark ends with its main method. */
	private final ExecutorService threads = Executors.newCachedThreadPool(Threads.numbered("proxy"));

	private final AtomicLong statements = new AtomicLong();

	private final AtomicLong pings = new AtomicLong();

	private volatile Duration roundTrip = Duration.ZERO;

	public PostgreSqlProxy(String host, int port) throws IOException {
		this.threads.submit((Callable<?>) () -> {
			while (true) {
				Socket client = this.listener.accept();
				Socket server = new Socket(host, port);
				client.setTcpNoDelay(true);
				server.setTcpNoDelay(true);
				this.threads.submit(() -> forward(client, server));
				this.threads.submit(() -> {
					try (client) {
						return server.getInputStream().transferTo(client.getOutputStream());
					}
				});
			}
		});
	}

	private Void forward(Socket client, Socket server) throws IOException {
		ByteArrayOutputStream request = new ByteArrayOutputStream();
		DataInputStream in = new DataInputStream(new BufferedInputStream(client.getInputStream()));
		boolean empty = false;
		try (server) {
			// only the first message has no type
			for (byte[] type = {};; type = new byte[] { in.readByte() }) {
				int length = in.readInt();
				byte[] body = in.readNBytes(length - 4);
				int kind = (type.length > 0) ? type[0] : 0;
				// 'Q' has the text and runs it; 'P' has a name and the text, and 'E' runs
				// it
				empty = (kind == 'Q') ? body.length == 1 : (kind == 'P') ? body[0] == 0 && body[1] == 0 : empty;
				if (kind == 'Q' || kind == 'E') {
					(empty ? this.pings : this.statements).incrementAndGet();
					empty = false;
				}
				request.write(ByteBuffer.allocate(type.length + length).put(type).putInt(length).put(body).array());
				// after parse, bind, describe, execute and close, more of the request
				// follows
				if ("PBDEC".indexOf(kind) < 0) {
					delay();
					request.writeTo(server.getOutputStream());
					request.reset();
				}
			}
		}
	}

	private void delay() {
		long due = System.nanoTime() + this.roundTrip.toNanos();
		while (due - System.nanoTime() > 0) {
			LockSupport.parkNanos(due - System.nanoTime());
		}
	}

	public int port() {
		return this.listener.getLocalPort();
	}

	public void setRoundTrip(Duration roundTrip) {
		this.roundTrip = roundTrip;
	}

	long statements() {
		return this.statements.get();
	}

	/** Returns how many empty queries have tested a connection. */
	long pings() {
		return this.pings.get();
	}

}
