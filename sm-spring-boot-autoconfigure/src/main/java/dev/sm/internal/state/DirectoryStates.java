package dev.sm.internal.state;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

import dev.sm.internal.ownership.document.PortableName;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * State store in a directory that all instances share, with a file for each shard, named
 * by the epoch of its owner.
 *
 * @param directory the directory; created if it is absent
 */
public record DirectoryStates(Path directory) implements StateStore {

	/** Creates the directory, and checks that it can be written. */
	public DirectoryStates prepare() throws IOException {
		Files.delete(Files.createTempFile(Files.createDirectories(this.directory), ".check-", null));
		return this;
	}

	@Override
	public void put(Shard shard, InputStream state) throws IOException {
		Path shardDirectory = Files.createDirectories(shardDirectory(shard));
		Path part = Files.createTempFile(shardDirectory, shard.epoch() + ".part-", null);
		try {
			try (FileOutputStream target = new FileOutputStream(part.toFile())) {
				state.transferTo(target);
				// a machine that fails later must not leave half of it
				target.getFD().sync();
			}
			Files.move(part, shardDirectory.resolve(Long.toString(shard.epoch())), StandardCopyOption.ATOMIC_MOVE);
		}
		finally {
			Files.deleteIfExists(part);
		}
		List<Path> all = byEpoch(shardDirectory);
		for (Path file : all) {
			if (epoch(file) < shard.epoch()) {
				Files.deleteIfExists(file);
			}
		}
		long last = epoch(all.get(all.size() - 1));
		if (last > shard.epoch()) {
			throw StateStore.late(shard, last);
		}
	}

	@Override
	public @Nullable InputStream get(Shard shard) throws IOException {
		Path shardDirectory = shardDirectory(shard);
		// a directory that cannot be read may have a state
		List<Path> all = Files.notExists(shardDirectory) ? List.of() : byEpoch(shardDirectory);
		Path last = all.stream().filter(DirectoryStates::isWhole).reduce((first, second) -> second).orElse(null);
		return (last != null) ? Files.newInputStream(last) : null;
	}

	private Path shardDirectory(Shard shard) {
		return this.directory.resolve(name(shard.service())).resolve(name(shard.id()));
	}

	/** Encodes a name, so that no name leaves the directory. */
	private static String name(String name) {
		return "_" + PortableName.of(name);
	}

	/** All files, also parts that an owner has left behind because it failed. */
	private static List<Path> byEpoch(Path shardDirectory) throws IOException {
		try (Stream<Path> files = Files.list(shardDirectory)) {
			return files.filter((file) -> file.getFileName().toString().matches("\\d+(\\.part-.*)?"))
				.sorted(Comparator.comparingLong(DirectoryStates::epoch))
				.toList();
		}
	}

	private static long epoch(Path file) {
		return Long.parseLong(file.getFileName().toString().split("\\.", 2)[0]);
	}

	private static boolean isWhole(Path file) {
		return !file.getFileName().toString().contains(".");
	}

}
