package dev.sm.internal.storage.redis;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

/**
 * Blocking socket that sends a command and reads strings, in RESP2. Any other response,
 * such as an error, fails with an {@link IOException} and makes the socket useless. Not
 * thread-safe.
 */
final class ReadSocketDriver implements AutoCloseable {

	/**
	 * The maximum size of a request. It fits into the send buffer, so a write never
	 * blocks.
	 */
	private static final int BUFFER = 16 * 1024;

	/** The maximum size of the text around an argument or a command. */
	private static final int FRAME = 16;

	private static final int MAX_VALUE = 1024 * 1024;

	private final Socket socket;

	private final InputStream in;

	private final OutputStream out;

	private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER);

	private long deadline;

	/** Connects a socket, which the caller closes if that fails. */
	ReadSocketDriver(Socket socket, RedisUrl url, int timeoutMillis) throws IOException {
		socket.setTcpNoDelay(true);
		socket.connect(new InetSocketAddress(url.host(), url.port()), timeoutMillis);
		this.socket = socket;
		this.in = socket.getInputStream();
		this.out = socket.getOutputStream();
	}

	/** Whether a command with these arguments is small enough. */
	static boolean fits(List<byte[]> arguments) {
		long bytes = 2 * FRAME;
		for (byte[] argument : arguments) {
			bytes += argument.length + FRAME;
		}
		return bytes <= BUFFER;
	}

	/** Sends a command, and returns its response as text. */
	String call(long nanos, String command, String... arguments) throws IOException {
		send(bytes(command), Arrays.stream(arguments).map(ReadSocketDriver::bytes).toList(), nanos);
		byte type = next();
		if (type == '+') {
			expect("OK\r\n");
			return "OK";
		}
		byte[] text = string(type);
		return (text != null) ? new String(text, StandardCharsets.UTF_8) : "";
	}

	static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

	/**
	 * Sends a command that {@link #fits}, whose response must arrive within some time.
	 */
	void send(byte[] command, List<byte[]> arguments, long nanos) throws IOException {
		this.deadline = System.nanoTime() + nanos;
		this.buffer.clear().put((byte) '*');
		putDigits(arguments.size() + 1);
		putLineEnd();
		put(command);
		for (byte[] argument : arguments) {
			put(argument);
		}
		this.out.write(this.buffer.array(), 0, this.buffer.position());
		this.buffer.limit(0);
	}

	private void put(byte[] string) {
		this.buffer.put((byte) '$');
		putDigits(string.length);
		putLineEnd();
		this.buffer.put(string);
		putLineEnd();
	}

	private void putDigits(int number) {
		if (number >= 10) {
			putDigits(number / 10);
		}
		this.buffer.put((byte) ('0' + number % 10));
	}

	private void putLineEnd() {
		this.buffer.put((byte) '\r').put((byte) '\n');
	}

	/** Reads the response to GET for one key, or to MGET for more. */
	List<byte @Nullable []> values(int keys) throws IOException {
		check(keys == 1 || next() == '*' && length() == keys);
		List<byte @Nullable []> values = new ArrayList<>(keys);
		for (int i = 0; i < keys; i++) {
			values.add(string(next()));
		}
		check(!this.buffer.hasRemaining());
		return values;
	}

	private byte @Nullable [] string(byte type) throws IOException {
		check(type == '$');
		int length = length();
		if (length < 0) {
			return null;
		}
		byte[] string = new byte[length];
		for (int read = 0; read < length;) {
			int part = Math.min(filled().remaining(), length - read);
			this.buffer.get(string, read, part);
			read += part;
		}
		expect("\r\n");
		return string;
	}

	private int length() throws IOException {
		byte digit = next();
		if (digit == '-') {
			expect("1\r\n");
			return -1;
		}
		int length = 0;
		for (; digit != '\r'; digit = next()) {
			length = length * 10 + digit - '0';
			check(digit >= '0' && digit <= '9' && length <= MAX_VALUE);
		}
		expect("\n");
		return length;
	}

	private void expect(String text) throws IOException {
		for (int i = 0; i < text.length(); i++) {
			check(next() == text.charAt(i));
		}
	}

	private static void check(boolean expected) throws IOException {
		if (!expected) {
			throw new IOException("the response is an error, too large, or not a string");
		}
	}

	private byte next() throws IOException {
		return filled().get();
	}

	private ByteBuffer filled() throws IOException {
		if (this.buffer.hasRemaining()) {
			return this.buffer;
		}
		long left = TimeUnit.NANOSECONDS.toMillis(this.deadline - System.nanoTime());
		if (left <= 0 && this.in.available() == 0) {
			throw new SocketTimeoutException();
		}
		this.socket.setSoTimeout((int) Math.max(1, left));
		int read = this.in.read(this.buffer.array());
		if (read < 0) {
			throw new EOFException();
		}
		return this.buffer.clear().limit(read);
	}

	@Override
	public void close() {
		close(this.socket);
	}

	static void close(Socket socket) {
		try {
			socket.close();
		}
		catch (IOException ex) {
			// it is closed all the same
		}
	}

}
