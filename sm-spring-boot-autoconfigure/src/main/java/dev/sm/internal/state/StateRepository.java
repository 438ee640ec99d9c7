package dev.sm.internal.state;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.function.Supplier;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Access to the states that outlive all instances, if a state store is configured.
 * Thread-safe.
 */
public final class StateRepository {

	private static final Logger logger = LoggerFactory.getLogger(StateRepository.class);

	/** Each stored state begins with its checksum. */
	private static final int CHECKSUM_LENGTH = 64;

	/**
	 * How often a state is read until it counts as damaged: the former owner may replace
	 * it meanwhile.
	 */
	private static final int MAX_READS = 3;

	private final Supplier<? extends @Nullable StateStore> store;

	private final Duration snapshotInterval;

	private volatile boolean used;

	/**
	 * @param store supplies the state store, or {@code null}
	 * @param snapshotInterval how often the states of owned shards are saved; zero: never
	 */
	public StateRepository(Supplier<? extends @Nullable StateStore> store, Duration snapshotInterval) {
		this.store = store;
		this.snapshotInterval = snapshotInterval;
	}

	public Duration snapshotInterval() {
		return this.snapshotInterval;
	}

	/** Notes that the handler of a service uses states. */
	public void use(String service) {
		this.used = true;
		if (!hasStore()) {
			logger.info("The state of the shards of service '{}' is lost when its last instance stops. "
					+ "Set 'sm.shards.state-store' to keep them.", service);
		}
	}

	/**
	 * Describes what happens to states when all instances stop, or returns {@code null}
	 * if no handler uses states.
	 */
	@Nullable String describe() {
		return !this.used ? null : hasStore() ? "kept in 'sm.shards.state-store' when all instances stop"
				: "lost when all instances stop: 'sm.shards.state-store' is not set";
	}

	public boolean hasStore() {
		return this.store.get() != null;
	}

	/** Whether the state store is available, and has exactly this state. */
	boolean has(Shard shard, String checksum) {
		StateStore store = this.store.get();
		try (InputStream source = (store != null) ? store.get(shard) : null) {
			return source != null
					&& checksum.equals(new String(source.readNBytes(CHECKSUM_LENGTH), StandardCharsets.US_ASCII));
		}
		catch (IOException ex) {
			return false;
		}
	}

	@Nullable StateBuffer get(Shard shard) throws IOException {
		StateStore store = this.store.get();
		for (int read = 0; store != null && read < MAX_READS; read++) {
			try (InputStream source = store.get(shard)) {
				if (source == null) {
					return null;
				}
				String checksum = new String(source.readNBytes(CHECKSUM_LENGTH), StandardCharsets.US_ASCII);
				StateBuffer state = new StateBuffer();
				source.transferTo(state);
				if (state.checksum().equals(checksum)) {
					return state;
				}
				state.delete();
			}
		}
		if (store != null) {
			logger.error("The state of shard '{}' of service '{}' in 'sm.shards.state-store' is damaged. "
					+ "The shard starts without a state", shard.id(), shard.service());
		}
		return null;
	}

	/**
	 * Saves a state, if there is a state store.
	 * @param state its state; an empty one deletes the saved state
	 */
	public void put(Shard shard, StateBuffer state) throws IOException {
		StateStore store = this.store.get();
		if (store != null) {
			byte[] checksum = (state.length() > 0) ? state.checksum().getBytes(StandardCharsets.US_ASCII) : new byte[0];
			store.put(shard, new SequenceInputStream(new ByteArrayInputStream(checksum), state.open(0)));
		}
	}

	/**
	 * Deletes the saved state of a shard that was added with it, because its state
	 * changes from now on.
	 */
	public void outdate(Shard shard) {
		try {
			put(shard, new StateBuffer());
		}
		catch (IOException ex) {
			logger.warn("Could not delete an outdated state of shard '{}' in 'sm.shards.state-store'", shard.id(), ex);
		}
	}

}
