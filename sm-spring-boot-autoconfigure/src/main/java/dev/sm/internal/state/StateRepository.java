package dev.sm.internal.state;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import dev.sm.internal.ownership.CountedShard;
import dev.sm.internal.state.StateCopy.Version;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.util.function.SingletonSupplier;

/**
 * Access to the states that outlive all instances, if a state store is configured.
 * Thread-safe.
 */
public final class StateRepository {

	private static final Logger logger = LoggerFactory.getLogger(StateRepository.class);

	/**
	 * The start of each stored state: its epoch, whether it is the last state or a
	 * snapshot, and its checksum or dashes for no state.
	 */
	private static final Pattern HEADER = Pattern.compile("([0-8]\\d{18})([LS])([0-9a-f]{64}|-{64})");

	private static final int HEADER_LENGTH = 84;

	private static final String NO_STATE = "-".repeat(64);

	/**
	 * How often a state is read until it counts as damaged: the former owner may replace
	 * it meanwhile.
	 */
	private static final int MAX_READS = 3;

	private final Supplier<@Nullable CountedStates> store;

	private final Duration snapshotInterval;

	/** The store orders the writes of different epochs, and these locks all others. */
	private final Map<List<String>, Lock> locks = new ConcurrentHashMap<>();

	private final Set<String> services = new ConcurrentSkipListSet<>();

	/**
	 * @param store supplies the state store, or {@code null}
	 * @param snapshotInterval how often the states of owned shards are saved; zero: never
	 */
	public StateRepository(Supplier<? extends @Nullable StateStore> store, Duration snapshotInterval) {
		this.store = SingletonSupplier.<@Nullable CountedStates>of(() -> {
			StateStore plain = store.get();
			return (plain != null) ? new CountedStates(plain) : null;
		});
		this.snapshotInterval = snapshotInterval;
	}

	public Duration snapshotInterval() {
		return this.snapshotInterval;
	}

	/** Notes that a service has state. Opens no store, whose table may not exist yet. */
	public void use(String service) {
		this.services.add(service);
	}

	/** Opens the state store, so that an invalid one fails the start. */
	public void start() {
		if (!hasStore()) {
			this.services.forEach((service) -> logger
				.info("The state of the shards of service '{}' is lost when its last instance stops. "
						+ "Set 'sm.shards.state-store' to keep them.", service));
		}
	}

	/**
	 * Describes what happens to states when all instances stop, or returns {@code null}
	 * if no handler uses states.
	 */
	@Nullable String describe() {
		return this.services.isEmpty() ? null : hasStore() ? "kept in 'sm.shards.state-store' when all instances stop"
				: "lost when all instances stop: 'sm.shards.state-store' is not set";
	}

	public boolean hasStore() {
		return this.store.get() != null;
	}

	/** Whether the state store is available, and has exactly this state. */
	boolean has(Shard shard, String checksum) {
		try {
			Header header = header(shard);
			return header != null && header.checksum().equals(checksum);
		}
		catch (IOException ex) {
			return false;
		}
	}

	/** Whether the state store has any state of a shard. */
	boolean has(Shard shard) throws IOException {
		return header(shard) != null;
	}

	/** Replaces the stored state of a shard by none. */
	void erase(Shard shard) throws IOException {
		save(shard, StateCopy.leftAt(shard.epoch(), null));
	}

	/** The number of fixed shards of the stored states of a service, or 0. */
	public int count(String service) {
		CountedStates store = this.store.get();
		try {
			return (store != null) ? store.count(service) : 0;
		}
		catch (IOException ex) {
			throw new UncheckedIOException("'sm.shards.state-store' cannot be read: " + ex.getMessage(), ex);
		}
	}

	/** The number of fixed shards of the stored states before those of a shard, or 0. */
	int formerCount(CountedShard shard) throws IOException {
		CountedStates store = this.store.get();
		return (store != null) ? store.formerCount(shard) : 0;
	}

	private @Nullable Header header(Shard shard) throws IOException {
		StateStore store = this.store.get();
		try (InputStream source = (store != null) ? store.get(shard) : null) {
			return (source != null) ? Header.read(source) : null;
		}
	}

	/**
	 * Reads the stored state.
	 * @return the state, or {@code null} if there is none that is newer than a known one
	 * @throws DamagedStateException if it is incomplete or changed
	 */
	@Nullable StateCopy get(Shard shard, Version known) throws IOException {
		StateStore store = this.store.get();
		for (int read = 0; read < MAX_READS; read++) {
			try (InputStream source = (store != null) ? store.get(shard) : null) {
				Header header = (source != null) ? Header.read(source) : null;
				if (source == null || (header != null && !header.version().isNewerThan(known))) {
					return null;
				}
				StateCopy copy = (header != null) ? read(header, source) : null;
				if (copy != null) {
					return copy;
				}
			}
		}
		throw new DamagedStateException();
	}

	/**
	 * Copies the handler's part of the stored state, and returns whether there was one.
	 */
	public boolean copyHandler(Shard shard, OutputStream target) throws IOException {
		StateBuffer stored = null;
		try {
			stored = Objects.requireNonNullElse(get(shard, StateCopy.INITIAL.version()), StateCopy.INITIAL).state();
			InputStream handler = (stored != null) ? StateParts.of(stored).handler() : null;
			if (handler != null) {
				handler.transferTo(target);
			}
			return handler != null;
		}
		finally {
			if (stored != null) {
				stored.delete();
			}
		}
	}

	private static @Nullable StateCopy read(Header header, InputStream source) throws IOException {
		if (header.checksum().equals(NO_STATE)) {
			return new StateCopy(header.version(), null);
		}
		StateBuffer state = new StateBuffer();
		boolean whole = false;
		try {
			source.transferTo(state);
			whole = state.checksum().equals(header.checksum());
			return whole ? new StateCopy(header.version(), state) : null;
		}
		finally {
			if (!whole) {
				state.delete();
			}
		}
	}

	/**
	 * Saves a snapshot of a shard that is owned here, if there is a state store.
	 * @param state the snapshot, or {@code null} if the shard has no state
	 */
	public void put(Shard shard, @Nullable StateBuffer state) throws IOException {
		write(shard, new StateCopy(new Version(shard.epoch(), false), state), true);
	}

	/** Saves a copy, unless the state store has it or a newer one. */
	void save(Shard shard, StateCopy copy) throws IOException {
		write(shard, copy, false);
	}

	private void write(Shard shard, StateCopy copy, boolean snapshot) throws IOException {
		StateStore store = this.store.get();
		if (store == null) {
			return;
		}
		Lock lock = this.locks.computeIfAbsent(ShardStates.key(shard), (key) -> new ReentrantLock());
		lock.lock();
		try {
			Header stored = header(shard);
			// a snapshot may arrive after the state that its owner has left
			if (stored == null || (snapshot ? !stored.version().equals(new Version(copy.epoch(), true))
					: copy.version().isNewerThan(stored.version()))) {
				StateBuffer state = copy.state();
				InputStream header = new Header(copy.version(), (state != null) ? state.checksum() : NO_STATE).open();
				store.put(shard, (state != null) ? new SequenceInputStream(header, state.open(0)) : header);
			}
		}
		finally {
			lock.unlock();
		}
	}

	/** The content of a {@link #HEADER}. */
	private record Header(Version version, String checksum) {

		static @Nullable Header read(InputStream source) throws IOException {
			Matcher fields = HEADER.matcher(new String(source.readNBytes(HEADER_LENGTH), StandardCharsets.US_ASCII));
			return fields.matches() ? new Header(
					new Version(Long.parseLong(fields.group(1)), fields.group(2).equals("L")), fields.group(3)) : null;
		}

		InputStream open() {
			return new ByteArrayInputStream(String
				.format(Locale.ROOT, "%019d%s%s", this.version.epoch(), this.version.last() ? "L" : "S", this.checksum)
				.getBytes(StandardCharsets.US_ASCII));
		}

	}

	/** Exception for a stored state that no further read will repair. */
	@SuppressWarnings("serial")
	static final class DamagedStateException extends IOException {

	}

}
