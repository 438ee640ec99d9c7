package dev.sm.internal.routing.forward;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.nio.DataStreamChannel;
import org.jspecify.annotations.Nullable;

/**
 * Collector of a body that is no larger than a web server's own buffer. It travels with
 * the headers, which saves the round trip of {@code 100 Continue}.
 */
final class SmallBody implements DataStreamChannel {

	static final int MAX_LENGTH = 8192;

	private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

	private final Consumer<byte[]> whole;

	SmallBody(Consumer<byte[]> whole) {
		this.whole = whole;
	}

	@Override
	public int write(ByteBuffer source) {
		byte[] part = new byte[source.remaining()];
		source.get(part);
		this.bytes.writeBytes(part);
		return part.length;
	}

	@Override
	public void requestOutput() {
		// there is always room
	}

	@Override
	public void endStream() {
		this.whole.accept(this.bytes.toByteArray());
	}

	@Override
	public void endStream(@Nullable List<? extends Header> trailers) {
		endStream();
	}

}
