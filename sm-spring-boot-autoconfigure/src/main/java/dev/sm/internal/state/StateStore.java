package dev.sm.internal.state;

import java.io.IOException;
import java.io.InputStream;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Store in which the states of shards outlive all instances. It has one state for each
 * shard, that of the highest epoch. Thread-safe.
 */
public interface StateStore {

	/**
	 * Replaces the states of earlier owners. The change is atomic: there is either the
	 * whole new state or the old one.
	 * @param shard the shard, at the epoch of its owner
	 * @param state the state, never empty
	 * @throws IOException if it cannot be stored, or a later owner has written
	 */
	void put(Shard shard, InputStream state) throws IOException;

	/**
	 * Reads the state of an earlier owner.
	 * @return its state, to be closed, or {@code null} if it has none
	 * @throws IOException if it cannot be read
	 */
	@Nullable InputStream get(Shard shard) throws IOException;

	static IOException late(Shard shard, Object epoch) {
		return new IOException(
				"shard '" + shard.id() + "' has a later owner, with epoch " + epoch + " (was " + shard.epoch() + ")");
	}

}
