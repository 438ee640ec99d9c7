package dev.sm.internal.cache.replication;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

import dev.sm.internal.cache.topology.PoolNames;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hints in a file, with one key per line in Base64. The file survives a crash of the
 * process, but is not synced to disk. A damaged line counts as an overflow, because it
 * could stand for any key. Not thread-safe; {@link PendingWrites} synchronizes access.
 */
final class MissedKeysFile implements Hints {

	private static final Logger logger = LoggerFactory.getLogger(MissedKeysFile.class);

	/** The line that marks an overflow. It must not be valid Base64. */
	private static final String OVERFLOW = "!";

	private final Path file;

	private boolean warned;

	private boolean written;

	MissedKeysFile(Path directory, String pool, String node) {
		this.file = directory.resolve("missed-" + PoolNames.encode(pool) + "-" + PoolNames.encode(node) + ".keys");
	}

	@Override
	public Content read() {
		List<String> keys = new ArrayList<>();
		boolean overflowed = false;
		try {
			Files.createDirectories(this.file.toAbsolutePath().getParent());
			if (!Files.exists(this.file)) {
				return new Content(List.of(), false);
			}
			this.written = true;
			String text = Files.readString(this.file, StandardCharsets.ISO_8859_1);
			for (String line : text.lines().toList()) {
				try {
					keys.add(new String(Base64.getDecoder().decode(line), StandardCharsets.ISO_8859_1));
				}
				catch (IllegalArgumentException ex) {
					// The line is damaged, or is the overflow marker.
					overflowed = true;
				}
			}
			overflowed |= !text.isEmpty() && !text.endsWith("\n");
		}
		catch (IOException ex) {
			logger.warn("Cannot read '{}'. Its node will be cleared before it serves reads", this.file, ex);
			overflowed = true;
		}
		return new Content(keys, overflowed);
	}

	@Override
	public void add(String key) {
		append(Base64.getEncoder().encodeToString(key.getBytes(StandardCharsets.ISO_8859_1)));
	}

	@Override
	public void overflow() {
		append(OVERFLOW);
	}

	private void append(String line) {
		try {
			Files.writeString(this.file, line + "\n", StandardCharsets.ISO_8859_1, StandardOpenOption.CREATE,
					StandardOpenOption.APPEND);
			this.written = true;
		}
		catch (IOException ex) {
			if (!this.warned) {
				logger.warn("Cannot write '{}'. Missed writes will not survive a restart", this.file, ex);
			}
			this.warned = true;
		}
	}

	@Override
	public void clear() {
		if (!this.written) {
			return;
		}
		try {
			Files.deleteIfExists(this.file);
			this.written = false;
		}
		catch (IOException ex) {
			logger.warn("Cannot delete '{}'. Its keys will be removed from the node again", this.file, ex);
		}
	}

}
