package dev.sm.internal.state;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Buffer for the bytes of one state, which keeps small states in memory and larger ones
 * in a temporary file. If the disk is full, the rest stays in memory. Written by one
 * thread at a time, and read by any.
 */
public final class StateBuffer extends OutputStream {

	private static final Logger logger = LoggerFactory.getLogger(StateBuffer.class);

	private static final int PIECE_SIZE = 64 * 1024;

	private final MessageDigest digest = sha256();

	/** The full pieces after the part that is in the file, if the disk is full. */
	private final List<byte[]> pieces = new ArrayList<>();

	/** The last, incomplete piece. */
	private final Rest rest = new Rest();

	private @Nullable RandomAccessFile file;

	private @Nullable Path path;

	private long fileLength;

	private boolean deleted;

	private volatile Instant lastRead = Instant.now();

	private final Path directory;

	public StateBuffer() {
		this(Path.of(System.getProperty("java.io.tmpdir")));
	}

	StateBuffer(Path directory) {
		this.directory = directory;
	}

	@Override
	public void write(int b) {
		write(new byte[] { (byte) b }, 0, 1);
	}

	@Override
	public synchronized void write(byte[] bytes, int offset, int count) {
		if (this.deleted) {
			// a snapshot that goes on after its timeout must not fill the heap
			return;
		}
		Objects.checkFromIndexSize(offset, count, bytes.length);
		int end = offset + count;
		for (int at = offset; at < end;) {
			int part = Math.min(PIECE_SIZE - this.rest.size(), end - at);
			this.rest.write(bytes, at, part);
			// the copy, because the caller's array may change meanwhile
			this.rest.digestLast(part, this.digest);
			at += part;
			if (this.rest.size() == PIECE_SIZE) {
				append(this.rest.toByteArray());
				this.rest.reset();
			}
		}
	}

	private void append(byte[] piece) {
		try {
			if (this.pieces.isEmpty()) {
				file(piece);
				return;
			}
		}
		catch (IOException ex) {
			logger.warn("A shard's state stays in memory, because '{}' cannot be written: {}", this.directory,
					ex.toString());
		}
		this.pieces.add(piece);
	}

	private void file(byte[] piece) throws IOException {
		if (this.file == null) {
			this.path = Files.createTempFile(this.directory, "sm-state-", null);
			this.file = new RandomAccessFile(this.path.toFile(), "rw");
			// where an open file can be deleted, not even a crash leaves it behind
			this.path.toFile().delete();
		}
		this.file.seek(this.fileLength);
		this.file.write(piece);
		this.fileLength += PIECE_SIZE;
	}

	/** The size in bytes. */
	public synchronized long length() {
		return this.fileLength + (long) this.pieces.size() * PIECE_SIZE + this.rest.size();
	}

	/** The SHA-256 of the bytes so far. */
	public synchronized String checksum() {
		try {
			return HexFormat.of().formatHex(((MessageDigest) this.digest.clone()).digest());
		}
		catch (CloneNotSupportedException ex) {
			throw new IllegalStateException("the SHA-256 of this JVM must be cloneable", ex);
		}
	}

	/**
	 * Reads the bytes.
	 * @param from the number of bytes to skip
	 */
	public InputStream open(long from) {
		return open(from, Long.MAX_VALUE);
	}

	/** Reads the bytes between two positions. */
	InputStream open(long from, long to) {
		return new InputStream() {

			private long at = from;

			@Override
			public int available() {
				return (int) Math.min(Math.max(Math.min(to, length()) - this.at, 0), Integer.MAX_VALUE);
			}

			@Override
			public int read() throws IOException {
				byte[] one = new byte[1];
				return (read(one, 0, 1) < 0) ? -1 : one[0] & 0xff;
			}

			@Override
			public int read(byte[] target, int offset, int count) throws IOException {
				if (this.at >= to && count > 0) {
					return -1;
				}
				int read = StateBuffer.this.read(this.at, target, offset, (int) Math.min(count, to - this.at));
				this.at += Math.max(read, 0);
				return read;
			}
		};
	}

	private synchronized int read(long at, byte[] target, int offset, int count) throws IOException {
		this.lastRead = Instant.now();
		if (this.deleted) {
			// an end of stream would make the part look like the whole state
			throw new IOException("the state was deleted, because the next owner has it");
		}
		if (count == 0) {
			return 0;
		}
		if (at < this.fileLength && this.file != null) {
			this.file.seek(at);
			return this.file.read(target, offset, (int) Math.min(count, this.fileLength - at));
		}
		int piece = (int) ((at - this.fileLength) / PIECE_SIZE);
		int from = (int) ((at - this.fileLength) % PIECE_SIZE);
		if (piece == this.pieces.size()) {
			return this.rest.read(from, target, offset, count);
		}
		int read = Math.min(count, PIECE_SIZE - from);
		System.arraycopy(this.pieces.get(piece), from, target, offset, read);
		return read;
	}

	/** The time of the last read, or of the creation. */
	Instant lastRead() {
		return this.lastRead;
	}

	/** Has no effect, because a handler may close the stream that it writes to. */
	@Override
	public void close() {
	}

	/** Whether the next owner has the bytes, so that they are no longer here. */
	public synchronized boolean isDeleted() {
		return this.deleted;
	}

	/** Deletes the bytes. */
	public synchronized void delete() {
		this.deleted = true;
		this.pieces.clear();
		this.rest.reset();
		try {
			if (this.file != null) {
				this.file.close();
			}
			if (this.path != null) {
				Files.deleteIfExists(this.path);
			}
		}
		catch (IOException ex) {
			logger.debug("The temporary file of a state could not be deleted", ex);
		}
	}

	private static MessageDigest sha256() {
		try {
			return MessageDigest.getInstance("SHA-256");
		}
		catch (NoSuchAlgorithmException ex) {
			throw new IllegalStateException("every JVM must have SHA-256", ex);
		}
	}

	/** Buffer in memory whose bytes can be read without a copy. */
	private static final class Rest extends ByteArrayOutputStream {

		void digestLast(int length, MessageDigest digest) {
			digest.update(this.buf, this.count - length, length);
		}

		int read(int from, byte[] target, int offset, int wanted) {
			int read = Math.min(wanted, this.count - from);
			if (read <= 0) {
				return -1;
			}
			System.arraycopy(this.buf, from, target, offset, read);
			return read;
		}

	}

}
