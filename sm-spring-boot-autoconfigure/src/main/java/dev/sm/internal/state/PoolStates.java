package dev.sm.internal.state;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import dev.sm.cache.ShardedOperations;
import dev.sm.internal.ownership.document.PortableName;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessException;

/**
 * State store in a pool of the sharded cache, which splits states into pieces of 512 KB.
 * The pool's nodes reject the state of an owner once a later one has written.
 */
public record PoolStates(Supplier<? extends ShardedOperations> pool) implements StateStore {

	/** The TTL of states, because the pool's default TTL may be too short. */
	private static final Duration TTL = Duration.ofDays(3650);

	/** Replaces a piece that the pool has lost, so that the checksum is wrong. */
	private static final byte[] EVICTED = new byte[1];

	@Override
	public void put(Shard shard, InputStream state) throws IOException {
		try {
			ShardedOperations pool = this.pool.get().fencedBy(shard);
			String before = pool.get(key(shard), String.class);
			String name = key(shard) + "/" + UUID.randomUUID();
			pool.set(key(shard), name + " " + write(pool, name, state), TTL);
			pieces(before).forEach(pool::delete);
		}
		catch (DataAccessException ex) {
			throw new IOException("the pool rejected it: " + ex.getMessage(), ex);
		}
	}

	/** Writes the pieces, or none if the pool is full. */
	private static int write(ShardedOperations pool, String name, InputStream state) throws IOException {
		int count = 0;
		try {
			for (byte[] piece = state.readNBytes(StatePieces.SIZE); piece.length > 0; piece = state
				.readNBytes(StatePieces.SIZE)) {
				pool.set(name + "/" + count++, piece, TTL);
			}
			return count;
		}
		catch (DataAccessException ex) {
			pieces(name + " " + count).forEach(pool::delete);
			throw ex;
		}
	}

	@Override
	public @Nullable InputStream get(Shard shard) throws IOException {
		try {
			ShardedOperations pool = this.pool.get();
			List<String> pieces = pieces(pool.get(key(shard), String.class));
			return StatePieces.open((piece) -> (piece < pieces.size())
					? Objects.requireNonNullElse(pool.get(pieces.get(piece), byte[].class), EVICTED) : null);
		}
		catch (DataAccessException ex) {
			throw new IOException("the pool cannot be read: " + ex.getMessage(), ex);
		}
	}

	private static String key(Shard shard) {
		return "sm:state:" + PortableName.of(shard.service()) + "/" + PortableName.of(shard.id());
	}

	/** The keys of all pieces, from their common name and their number. */
	private static List<String> pieces(@Nullable String state) {
		String[] parts = (state != null) ? state.split(" ") : new String[] { "", "0" };
		return IntStream.range(0, Integer.parseInt(parts[1])).mapToObj((piece) -> parts[0] + "/" + piece).toList();
	}

}
