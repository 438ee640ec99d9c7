package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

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

	private final Consumer<Throwable> failed;

	private final AtomicInteger turns = new AtomicInteger();

	private ByteBuffer buffer;

	private volatile long sent;

	private boolean complete;

	private volatile boolean over;

	/** Creates a body that the client is still sending. */
	RequestBody(ProxiedRequest.Source in, int bufferSize, DataStreamChannel out, Consumer<Throwable> failed) {
		this.in = in;
		this.out = out;
		this.failed = failed;
		this.buffer = ByteBuffer.allocate(bufferSize).limit(0);
	}

	/** Creates a body that was read before. */
	RequestBody(byte[] body, DataStreamChannel out, Consumer<Throwable> failed) {
		this.in = null;
		this.out = out;
		this.failed = failed;
		this.buffer = ByteBuffer.wrap(body);
		this.complete = true;
	}

	void start() {
		if (this.in != null) {
			this.in.start(this::send, this::fail);
		}
		else {
			send();
		}
	}

	/** Returns the number of bytes that were sent. */
	long sent() {
		return this.sent;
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

	private void fail(Throwable failure) {
		if (!this.over) {
			this.over = true;
			this.failed.accept(failure);
		}
	}

	/** Only one thread sends at a time; others leave their data to it. */
	void send() {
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
				this.over = true;
				this.out.endStream((this.in != null) ? this.in.trailers() : null);
			}
			else {
				int read = (this.in != null) ? this.in.read(this.buffer.array()) : -1;
				if (read == 0) {
					return;
				}
				this.buffer.position(0).limit(Math.max(read, 0));
				this.complete = read < 0;
			}
		}
	}

}
