package dev.sm.benchmarks;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

import dev.sm.fixture.TcpProxyFixture;

/**
 * Proxy that delays the requests to a PostgreSQL or a MariaDB as a distant server would.
 * For PostgreSQL, it also counts the statements.
 */
public final class DatabaseProxy {

	private static final int BUFFER_BYTES = 128 * 1024;

	private final AtomicLong statements = new AtomicLong();

	private final AtomicLong pings = new AtomicLong();

	private final String url;

	private volatile Duration roundTrip = Duration.ZERO;

	public DatabaseProxy(String directUrl) {
		URI address = URI.create(directUrl.substring("jdbc:".length()));
		boolean postgreSql = address.getScheme().equals("postgresql");
		TcpProxyFixture proxy = TcpProxyFixture.start(() -> new InetSocketAddress(address.getHost(), address.getPort()),
				postgreSql ? this::forwardMessages : this::forwardBytes, InputStream::transferTo);
		// the proxy reads PostgreSQL's messages, so they must not be encrypted
		this.url = directUrl.replace(address.getAuthority(), "127.0.0.1:" + proxy.port())
				+ (postgreSql ? "&sslmode=disable&gssEncMode=disable" : "");
	}

	/** All bytes that have arrived by the end of a delay count as one request. */
	private void forwardBytes(InputStream in, OutputStream server) throws IOException {
		byte[] buffer = new byte[BUFFER_BYTES];
		boolean continues = false;
		for (int length = in.read(buffer); length > 0; length = in.read(buffer)) {
			if (!continues) {
				delay();
			}
			// asked before the write, because a new request may follow the response
			continues = in.available() > 0;
			server.write(buffer, 0, length);
		}
	}

	private void forwardMessages(InputStream client, OutputStream server) throws IOException {
		ByteArrayOutputStream request = new ByteArrayOutputStream();
		DataInputStream in = new DataInputStream(new BufferedInputStream(client));
		boolean empty = false;
		// only the first message has no type
		for (byte[] type = {};; type = new byte[] { in.readByte() }) {
			int length = in.readInt();
			byte[] body = in.readNBytes(length - 4);
			int kind = (type.length > 0) ? type[0] : 0;
			// 'Q' has the text and runs it; 'P' has a name and the text, and 'E' runs it
			empty = (kind == 'Q') ? body.length == 1 : (kind == 'P') ? body[0] == 0 && body[1] == 0 : empty;
			if (kind == 'Q' || kind == 'E') {
				(empty ? this.pings : this.statements).incrementAndGet();
				empty = false;
			}
			request.write(ByteBuffer.allocate(type.length + length).put(type).putInt(length).put(body).array());
			// after parse, bind, describe, execute and close, more of the request follows
			if ("PBDEC".indexOf(kind) < 0) {
				delay();
				request.writeTo(server);
				request.reset();
			}
		}
	}

	private void delay() {
		long due = System.nanoTime() + this.roundTrip.toNanos();
		while (due - System.nanoTime() > 0) {
			LockSupport.parkNanos(due - System.nanoTime());
		}
	}

	/** Returns the JDBC URL that leads through this proxy. */
	public String url() {
		return this.url;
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
