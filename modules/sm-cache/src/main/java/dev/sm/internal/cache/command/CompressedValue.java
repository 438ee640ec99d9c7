package dev.sm.internal.cache.command;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

import dev.sm.cache.CacheCodecException;
import dev.sm.internal.storage.ByteArrays;

/**
 * The format of compressed values: four marker bytes, the original length, and DEFLATE
 * data (RFC 1951). Readers go by the marker, so they need not know the writer's settings.
 * A value that happens to start with the marker is compressed even if that makes it
 * longer, because a reader would otherwise try to decompress it.
 */
final class CompressedValue {

	/** The maximum length of a value before compression and after decompression. */
	static final int MAX_BYTES = 64 * 1024 * 1024;

	/** The marker of a compressed value. No UTF-8 text starts with these bytes. */
	private static final byte[] MARKER = { 0, (byte) 0xff, 's', 'z' };

	private static final int HEADER_LENGTH = MARKER.length + Integer.BYTES;

	/** The maximum compression ratio of DEFLATE. */
	private static final int MAX_RATIO = 1032;

	private CompressedValue() {
	}

	static boolean hasMarker(byte[] stored) {
		return ByteArrays.startsWith(stored, MARKER);
	}

	/**
	 * Returns the bytes to store: compressed if that is shorter, otherwise the value
	 * itself.
	 */
	static byte[] compress(byte[] value) {
		if (value.length > MAX_BYTES) {
			return value;
		}
		byte[] compressed = deflate(value);
		return (compressed.length < value.length || hasMarker(value)) ? compressed : value;
	}

	private static byte[] deflate(byte[] value) {
		Deflater deflater = new Deflater(Deflater.BEST_SPEED, true);
		try {
			deflater.setInput(value);
			deflater.finish();
			byte[] out = Arrays.copyOf(ByteBuffer.allocate(HEADER_LENGTH).put(MARKER).putInt(value.length).array(),
					HEADER_LENGTH + value.length / 2 + 64);
			int length = HEADER_LENGTH;
			while (!deflater.finished()) {
				if (length == out.length) {
					out = Arrays.copyOf(out, out.length + value.length / 2 + 64);
				}
				length += deflater.deflate(out, length, out.length - length);
			}
			return Arrays.copyOf(out, length);
		}
		finally {
			deflater.end();
		}
	}

	/**
	 * Decompresses stored bytes, or returns them as they are if they have no marker.
	 * @throws CacheCodecException if they are marked as compressed and are invalid
	 */
	static byte[] decompress(byte[] stored) {
		if (!hasMarker(stored)) {
			return stored;
		}
		if (stored.length < HEADER_LENGTH) {
			throw broken("its header is incomplete");
		}
		int length = ByteBuffer.wrap(stored, MARKER.length, Integer.BYTES).getInt();
		// A damaged header must not cause the allocation of a huge array.
		if (length < 0 || length > MAX_BYTES || length > (long) MAX_RATIO * (stored.length - HEADER_LENGTH + 1)) {
			throw broken("its header specifies " + length + " bytes");
		}
		Inflater inflater = new Inflater(true);
		try {
			inflater.setInput(stored, HEADER_LENGTH, stored.length - HEADER_LENGTH);
			byte[] value = new byte[length];
			int read = 0;
			while (read < length && !inflater.finished() && !inflater.needsInput() && !inflater.needsDictionary()) {
				read += inflater.inflate(value, read, length - read);
			}
			boolean ended = inflater.finished() || (inflater.inflate(new byte[1]) == 0 && inflater.finished());
			if (read != length || !ended || inflater.getRemaining() > 0) {
				throw broken("it does not have the specified " + length + " bytes");
			}
			return value;
		}
		catch (DataFormatException ex) {
			throw broken("it is damaged");
		}
		finally {
			inflater.end();
		}
	}

	private static CacheCodecException broken(String reason) {
		return new CacheCodecException("what is stored is marked as compressed, and " + reason, null);
	}

}
