package dev.sm.internal.json;

import java.io.ByteArrayOutputStream;

/**
 * Keeps bytes up to a limit, and only counts further ones. So a value that is far too
 * large can be measured without exhausting the heap.
 */
final class BoundedOutput extends ByteArrayOutputStream {

	private final int maxBytes;

	private long total;

	BoundedOutput(int maxBytes) {
		super(0);
		this.maxBytes = maxBytes;
	}

	@Override
	public synchronized void write(int value) {
		write(new byte[] { (byte) value }, 0, 1);
	}

	@Override
	public synchronized void write(byte[] bytes, int offset, int length) {
		this.total += length;
		if (this.total <= this.maxBytes) {
			super.write(bytes, offset, length);
		}
	}

	/** Needs no copy for a small value, which Jackson writes in one piece. */
	@Override
	public synchronized byte[] toByteArray() {
		return (this.count == this.buf.length) ? this.buf : super.toByteArray();
	}

	synchronized long total() {
		return this.total;
	}

}
