package dev.sm.benchmarks.routing;

import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * HTTP connection that stays open and sends small requests. It does as little as
 * possible, because it shares the machine with the servers. Not thread-safe.
 */
final class KeptConnection implements Way.Client {

	private static final Pattern LENGTH = Pattern.compile("(?i)\r\ncontent-length: *(\\d+)");

	private final byte[] answer = new byte[8192];

	private final Socket socket;

	private final String method;

	KeptConnection(URI server, String method) throws IOException {
		this.socket = new Socket(server.getHost(), server.getPort());
		this.socket.setTcpNoDelay(true);
		this.method = method;
	}

	@Override
	public void send(int number) throws IOException {
		String body = this.method.equals("POST") ? "{\"item\":\"A1B2C3\",\"quantity\":1}" : "";
		String request = this.method + " /items/" + number + " HTTP/1.1\r\nHost: items.example\r\nAccept: */*\r\n"
				+ (body.isEmpty() ? "" : "Content-Type: application/json\r\nContent-Length: " + body.length() + "\r\n")
				+ "\r\n" + body;
		this.socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
		int length = 0;
		do {
			int read = this.socket.getInputStream().read(this.answer, length, this.answer.length - length);
			if (read < 0) {
				throw new EOFException("the server has closed the connection");
			}
			length += read;
		}
		while (!isWhole(new String(this.answer, 0, length, StandardCharsets.ISO_8859_1)));
	}

	private boolean isWhole(String answer) throws IOException {
		int head = answer.indexOf("\r\n\r\n");
		if (head < 0) {
			return false;
		}
		Matcher length = LENGTH.matcher(answer);
		if (!answer.startsWith("HTTP/1.1 200") || !length.find()) {
			throw new IOException("unexpected answer: " + answer);
		}
		return answer.length() >= head + 4 + Integer.parseInt(length.group(1));
	}

	@Override
	public void close() throws IOException {
		this.socket.close();
	}

}
