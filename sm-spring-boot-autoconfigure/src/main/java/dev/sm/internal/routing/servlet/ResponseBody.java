package dev.sm.internal.routing.servlet;

import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import dev.sm.internal.routing.forward.ProxiedRequest;
import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.WriteListener;
import org.apache.hc.core5.http.Header;
import org.jspecify.annotations.Nullable;

/**
 * Body of a response that is streamed to the client with backpressure. No thread waits.
 * Thread-safe.
 */
final class ResponseBody implements WriteListener, ProxiedRequest.Sink {

	/** Stands for a flush among the chunks. */
	private static final byte[] FLUSH = {};

	private final ServletOutputStream out;

	private final Executor writer;

	private final Consumer<Boolean> waits;

	private final ProxiedRequest.Watcher watcher;

	private final Queue<byte[]> chunks = new ConcurrentLinkedQueue<>();

	private final AtomicInteger turns = new AtomicInteger();

	private volatile boolean writable;

	private volatile boolean complete;

	private volatile boolean over;

	private final Consumer<Map<String, String>> beforeTrailers;

	private long missing;

	private boolean unsent = true;

	private volatile List<? extends Header> trailers = List.of();

	/**
	 * Creates a body.
	 * @param out the output stream of the client
	 * @param waits called with whether the body waits for the client
	 * @param beforeTrailers called at the end, if there are trailers
	 */
	ResponseBody(ServletOutputStream out, Executor writer, Consumer<Boolean> waits, ProxiedRequest.Watcher watcher,
			Consumer<Map<String, String>> beforeTrailers) {
		this.writer = writer;
		this.waits = waits;
		this.out = out;
		this.beforeTrailers = beforeTrailers;
		this.watcher = watcher;
	}

	/**
	 * @param length the length if its last byte must be written alone, otherwise -1.
	 * Tomcat ends the response at that byte.
	 */
	void start(long length) {
		this.missing = length;
		this.out.setWriteListener(this);
	}

	@Override
	public void add(byte[] chunk) {
		this.missing -= chunk.length;
		if (this.missing == 0 && chunk.length > 0) {
			int last = chunk.length - 1;
			this.chunks.addAll(List.of(Arrays.copyOf(chunk, last), FLUSH, new byte[] { chunk[last] }));
		}
		else {
			this.chunks.add(chunk);
		}
		write();
	}

	@Override
	public void end(List<? extends Header> trailers) {
		this.trailers = trailers;
		this.complete = true;
		write();
	}

	/** Returns the trailers after the end, or {@code null} if there are none. */
	@Nullable Map<String, String> trailers() {
		Map<String, String> fields = new LinkedHashMap<>();
		this.trailers.forEach((field) -> fields.merge(field.getName(), field.getValue(), (a, b) -> a + ", " + b));
		return fields.isEmpty() ? null : fields;
	}

	@Override
	public void onWritePossible() {
		this.writable = true;
		write();
	}

	@Override
	public void onError(Throwable failure) {
		fail(failure);
	}

	/** Called when the request has ended for the container. */
	void abandon() {
		if (!this.over) {
			fail(new IOException("the request has ended"));
		}
	}

	private void fail(Throwable failure) {
		if (!this.over) {
			this.over = true;
			this.watcher.refused(failure);
		}
	}

	/** Only one thread writes at a time; others leave their data to it. */
	private void write() {
		if (this.turns.getAndIncrement() == 0) {
			this.writer.execute(this::takeTurns);
		}
	}

	private void takeTurns() {
		int turns = 1;
		while (turns != 0) {
			try {
				writeAll();
			}
			catch (IOException | RuntimeException ex) {
				fail(ex);
			}
			turns = this.turns.addAndGet(-turns);
		}
	}

	private boolean isReady() {
		boolean ready = this.out.isReady();
		this.waits.accept(!ready);
		return ready;
	}

	private void writeAll() throws IOException {
		while (!this.over && this.writable && isReady()) {
			boolean last = this.complete;
			byte[] chunk = this.chunks.poll();
			if (chunk != null && chunk != FLUSH) {
				this.out.write(chunk);
				this.unsent = true;
				this.watcher.written(chunk.length);
			}
			// first: over HTTP/2, Tomcat would forget what does not fit the window at the
			// end
			else if (this.unsent || chunk != null) {
				this.out.flush();
				this.unsent = false;
			}
			else if (last) {
				Optional.ofNullable(trailers()).ifPresent(this.beforeTrailers);
				this.over = true;
				this.watcher.ended();
			}
			else {
				return;
			}
		}
	}

}
