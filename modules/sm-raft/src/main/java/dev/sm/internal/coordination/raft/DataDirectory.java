package dev.sm.internal.coordination.raft;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.util.FileSystemUtils;

/**
 * Data directory of one member. It is locked while it is in use, and has the identity of
 * its member, so that no other member, group or format can use it. Not thread-safe.
 */
final class DataDirectory implements AutoCloseable {

	private static final String FORMAT = "2";

	private static final String MARKER = "member.properties";

	private final Path folder;

	private final FileChannel lockFile;

	private @Nullable Membership membership;

	private DataDirectory(Path folder) {
		this.folder = folder;
		try {
			Files.createDirectories(folder);
			this.lockFile = FileChannel.open(folder.resolve("lock"), StandardOpenOption.CREATE,
					StandardOpenOption.WRITE);
		}
		catch (IOException ex) {
			throw refusal("cannot be written: " + ex, ex);
		}
	}

	/**
	 * Opens and locks a data directory, and creates it if there is none.
	 * @param self the member that it must belong to
	 */
	static DataDirectory open(Path folder, MemberAddress self, List<MemberAddress> configured) {
		DataDirectory directory = new DataDirectory(folder);
		try {
			directory.lock();
			directory.read(self, configured);
			return directory;
		}
		catch (RuntimeException | Error ex) {
			directory.close();
			throw ex;
		}
	}

	private void lock() {
		try {
			if (this.lockFile.tryLock() == null) {
				throw refusal("is in use by another process", null);
			}
		}
		catch (OverlappingFileLockException ex) {
			throw refusal("is already in use by this process", ex);
		}
		catch (IOException ex) {
			throw refusal("cannot be locked: " + ex, ex);
		}
	}

	private void read(MemberAddress self, List<MemberAddress> configured) {
		Path marker = this.folder.resolve(MARKER);
		if (!Files.exists(marker)) {
			requireNothingElse();
			return;
		}
		Properties properties = new Properties();
		try (InputStream in = Files.newInputStream(marker)) {
			properties.load(in);
			check("format", properties.getProperty("format"), FORMAT);
			check("member", properties.getProperty("member"), self.id());
			List<MemberAddress> peers = Stream.of(properties.getProperty("peers", "").split(","))
				.filter((peer) -> !peer.isBlank())
				.map((peer) -> MemberAddress.of("peers", peer))
				.toList();
			UUID group = UUID.fromString(properties.getProperty("group", ""));
			requireCommonMember(group, peers, self, configured);
			this.membership = new Membership(group, Boolean.parseBoolean(properties.getProperty("founder")), peers);
		}
		catch (IOException | IllegalArgumentException ex) {
			throw refusal("has a file '" + MARKER + "' that cannot be read: " + ex.getMessage(), ex);
		}
	}

	private void check(String name, @Nullable String found, String expected) {
		if (!expected.equals(found)) {
			throw refusal("belongs to another " + name + ": '" + found + "', not '" + expected + "'", null);
		}
	}

	private void requireCommonMember(UUID group, List<MemberAddress> peers, MemberAddress self,
			List<MemberAddress> configured) {
		List<String> others = configured.stream().map(MemberAddress::id).filter((id) -> !id.equals(self.id())).toList();
		List<String> known = peers.stream().map(MemberAddress::id).filter((id) -> !id.equals(self.id())).toList();
		if (!others.isEmpty() && !known.isEmpty() && others.stream().noneMatch(known::contains)) {
			throw refusal("belongs to another group: " + group + " with " + known
					+ ", none of which is among the configured " + others, null);
		}
	}

	private void requireNothingElse() {
		try (Stream<Path> files = Files.list(this.folder)) {
			List<String> strangers = files.map((file) -> file.getFileName().toString())
				.filter((name) -> !name.equals("lock") && !name.equals(MARKER + ".tmp") && !name.equals("lost+found"))
				.sorted()
				.toList();
			if (!strangers.isEmpty()) {
				throw refusal("is neither empty nor of this format: it holds " + strangers, null);
			}
		}
		catch (IOException ex) {
			throw refusal("cannot be read: " + ex, ex);
		}
	}

	/**
	 * Returns the group of this member.
	 * @return the group, or {@code null} if it belongs to none yet
	 */
	@Nullable Membership membership() {
		return this.membership;
	}

	/**
	 * Saves the group of this member.
	 * @throws IOException if it cannot be saved
	 */
	void join(Membership membership, MemberAddress self) throws IOException {
		Properties properties = new Properties();
		properties.setProperty("format", FORMAT);
		properties.setProperty("member", self.id());
		properties.setProperty("group", membership.group().toString());
		properties.setProperty("founder", Boolean.toString(membership.founder()));
		properties.setProperty("peers",
				String.join(",", membership.peers().stream().map(MemberAddress::toString).toList()));
		Path temporary = this.folder.resolve(MARKER + ".tmp");
		try (OutputStream out = Files.newOutputStream(temporary)) {
			properties.store(out, null);
		}
		try (FileChannel written = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
			written.force(true);
		}
		Files.move(temporary, this.folder.resolve(MARKER), StandardCopyOption.ATOMIC_MOVE,
				StandardCopyOption.REPLACE_EXISTING);
		this.membership = membership;
	}

	/**
	 * Whether the file with this member's last vote and term is unreadable. It is written
	 * at each vote, which may fail if the disk is full.
	 */
	boolean hasLostItsVote() {
		Membership present = this.membership;
		if (present == null) {
			return false;
		}
		Path vote = log().resolve(present.group().toString()).resolve("current").resolve("raft-meta");
		try {
			return Files.exists(vote) && !Files.readString(vote).contains("term=");
		}
		catch (IOException ex) {
			return false;
		}
	}

	/**
	 * Deletes all data, as if the disk were lost.
	 * @throws IOException if a file cannot be deleted
	 */
	void forget() throws IOException {
		Files.deleteIfExists(this.folder.resolve(MARKER));
		this.membership = null;
		FileSystemUtils.deleteRecursively(log());
	}

	/** The other members, according to this directory. */
	List<MemberAddress> peers() {
		return (this.membership != null) ? this.membership.peers() : List.of();
	}

	/** The directory of Ratis' log. */
	Path log() {
		return this.folder.resolve("log");
	}

	@Override
	public void close() {
		try {
			this.lockFile.close();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private RaftCoordinationStore.RefusedException refusal(String reason, @Nullable Throwable cause) {
		return new RaftCoordinationStore.RefusedException(
				"data folder '" + this.folder.toAbsolutePath() + "' " + reason, cause);
	}

	/**
	 * Group that a member belongs to.
	 *
	 * @param founder whether the group was bootstrapped with this member; if not, it
	 * reads the members from the log, and does not vote until then
	 */
	record Membership(UUID group, boolean founder, List<MemberAddress> peers) {

		Membership {
			peers = List.copyOf(peers);
		}

	}

}
