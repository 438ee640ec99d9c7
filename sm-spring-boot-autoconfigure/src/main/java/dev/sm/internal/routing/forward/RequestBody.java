package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.nio.DataStreamChannel;
import org.jspecify.annotations.Nullable;

/**
 * Body of a request that is streamed to the owner with backpressure. No thread waits.
 * Thread-safe.
 */
final class RequestBody {

	static final int BUFFER = 16384;

	private final ProxiedRequest.@Nullable Source in;

	private final DataStreamChannel out;

	private final Consumer<Exception> failed;

	private final AtomicInteger turns = new AtomicInteger();

	private ByteBuffer buffer;

	private volatile long sent;

	private boolean complete;

	private volatile boolean drained;

	private volatile boolean hasTrailers;

	private volatile boolean over;

	/** Creates a body that the client is still sending. */
	RequestBody(ProxiedRequest.Source in, int bufferSize, DataStreamChannel out, Consumer<Exception> failed) {
		this.in = in;
		this.out = out;
		this.failed = failed;
		this.buffer = ByteBuffer.allocate(bufferSize).limit(0);
		this.drained = true;
	}

	/** Creates a body that was read before. */
	RequestBody(byte[] body, DataStreamChannel out, Consumer<Exception> failed) {
		this.in = null;
		this.out = out;
		this.failed = failed;
		this.buffer = ByteBuffer.wrap(body);
		this.complete = true;
	}

	void start() {
		if (this.in != null) {
			this.in.start(this::send, (cause) -> fail(new BrokenException(cause)));
		}
		else {
			send();
		}
	}

	/** Returns the number of bytes that were sent. */
	long sent() {
		return this.sent;
	}

	/** Whether all that has arrived was sent, and the client has more to send. */
	boolean awaitsClient() {
		return this.drained && !this.over;
	}

	boolean hasTrailers() {
		return this.hasTrailers;
	}

	/** Whether the whole body was sent. */
	boolean isOver() {
		return this.over;
	}

	/** Stops reading; a thread that is just reading may finish. */
	void stop() {
		this.over = true;
		if (this.in != null) {
			this.in.stop();
		}
	}

	private void fail(Exception failure) {
		if (!this.over) {
			this.over = true;
			this.failed.accept(failure);
		}
	}

	/** Called when the owner accepts data again. */
	void resume() {
		if (this.in != null) {
			this.in.execute(this::send);
		}
		else {
			send();
		}
	}

	/** Only one thread sends at a time; others leave their data to it. */
	private void send() {
		if (this.turns.getAndIncrement() != 0) {
			return;
		}
		int turns = 1;
		while (turns != 0) {
			try {
				sendAll();
			}
			catch (IOException | RuntimeException ex) {
				fail(ex);
			}
			turns = this.turns.addAndGet(-turns);
		}
	}

	@SuppressWarnings("NonAtomicVolatileUpdate") // send() lets in one thread at a time
	private void sendAll() throws IOException {
		while (!this.over) {
			if (this.buffer.hasRemaining()) {
				this.sent += this.out.write(this.buffer);
				if (this.buffer.hasRemaining()) {
					this.out.requestOutput();
					return;
				}
			}
			else if (this.complete) {
				List<? extends Header> trailers = (this.in != null) ? this.in.trailers() : List.of();
				this.hasTrailers = !trailers.isEmpty();
				this.over = true;
				this.out.endStream(trailers);
			}
			else {
				int read = read();
				this.drained = read == 0;
				if (read == 0) {
					return;
				}
				this.buffer.position(0).limit(Math.max(read, 0));
				this.complete = read < 0;
			}
		}
	}

	private int read() throws BrokenException {
		try {
			return (this.in != null) ? this.in.read(this.buffer.array()) : -1;
		}
		catch (IOException | RuntimeException ex) {
			throw new BrokenException(ex);
		}
	}

	/** Thrown when the client did not send its body correctly. */
	@SuppressWarnings("serial")
	static final class BrokenException extends IOException {

		private BrokenException(Throwable cause) {
			super(cause);
		}

	}

}
