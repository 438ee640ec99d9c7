package dev.sm.benchmarks.routing;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Connection that sends each POST exactly once. Libraries repeat some requests on their
 * own. Not thread-safe.
 */
final class Posts implements AutoCloseable {

	private static final int KEYS = 1000;

	private static final String SMALL = "x".repeat(30);

	private static final String LARGE = "x".repeat(20_000);

	private final Socket socket;

	private final InputStream in;

	Posts(URI server) throws IOException {
		this.socket = new Socket(server.getHost(), server.getPort());
		this.socket.setTcpNoDelay(true);
		this.socket.setSoTimeout(60_000);
		this.in = new BufferedInputStream(this.socket.getInputStream());
	}

	/** Sends a request, and returns the status of the response. */
	int send(int number) throws IOException {
		int kind = number % 7;
		String rest = switch (kind) {
			case 0 -> "\r\n";
			case 1 -> "Content-Length: 0\r\n\r\n";
			case 2, 3 -> "Content-Length: " + SMALL.length() + "\r\n\r\n" + SMALL;
			case 4 -> "Content-Length: " + LARGE.length() + "\r\n\r\n" + LARGE;
			default -> "Transfer-Encoding: chunked\r\n\r\n2\r\nxx\r\n0\r\n\r\n";
		};
		// a method that does not read its body can run before the body arrives
		String path = (kind == 3 || kind == 6) ? "/unread/" : "/read/";
		this.socket.getOutputStream()
			.write(("POST " + path + number % KEYS + "/" + number
					+ " HTTP/1.1\r\nHost: once.example\r\nContent-Type: text/plain\r\n" + rest)
				.getBytes(StandardCharsets.ISO_8859_1));
		int status = Integer.parseInt(line().split(" ", 3)[1]);
		int length = -1;
		boolean closes = false;
		for (String header = line(); !header.isEmpty(); header = line()) {
			if (header.startsWith("content-length:")) {
				length = Integer.parseInt(header.substring("content-length:".length()).strip());
			}
			closes |= header.equals("connection: close");
		}
		if (closes || length < 0) {
			close();
		}
		else {
			this.in.skipNBytes(length);
		}
		return status;
	}

	private String line() throws IOException {
		StringBuilder line = new StringBuilder();
		for (int next = this.in.read(); next != '\n'; next = this.in.read()) {
			if (next < 0) {
				throw new EOFException("the server has closed the connection");
			}
			line.append((char) next);
		}
		return line.toString().strip().toLowerCase(Locale.ROOT);
	}

	boolean isClosed() {
		return this.socket.isClosed();
	}

	@Override
	public void close() throws IOException {
		this.socket.close();
	}

}
