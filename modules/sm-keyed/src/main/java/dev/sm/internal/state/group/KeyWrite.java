package dev.sm.internal.state.group;

import java.util.List;
import java.util.Objects;

import dev.sm.internal.fence.EpochTable;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.table.StateRow;
import dev.sm.shard.Shard;

/**
 * A {@link Write} on its way into a group, with its key and its shard. The caller's
 * thread computes the hashes and sizes, so that the leader of the group has less to do.
 * Compared by identity.
 */
final class KeyWrite {

	/** Covers the SQL, the names and the numbers of a row, or of a receipt. */
	private static final int OVERHEAD_BYTES = 600;

	private static final byte[] NO_BYTES = {};

	final StateKey key;

	/** The service, the state and the hash of the key, as the table has them. */
	final List<Object> primaryKey;

	final byte[] keyBytes;

	final Shard shard;

	/**
	 * The row that the epoch table must have, which proves that no later owner exists.
	 */
	final EpochTable.Row epoch;

	final Write write;

	final Kind kind;

	/** The most that this write adds to the statements of its group. */
	final long bytes;

	KeyWrite(StateKey key, Shard shard, Write write) {
		this.key = key;
		this.primaryKey = key.primaryKey();
		this.keyBytes = key.keyBytes();
		this.shard = shard;
		this.epoch = EpochTable.Row.of(shard);
		this.write = write;
		this.kind = kindOf(write);
		this.bytes = (long) OVERHEAD_BYTES + this.keyBytes.length + write.before().jsonBytes()
				+ write.after().jsonBytes() + write.outbox().bytes()
				+ write.receipts().stream().mapToLong((receipt) -> OVERHEAD_BYTES + receipt.answer().length).sum();
	}

	private static Kind kindOf(Write write) {
		if (write.staysAbsent()) {
			return Kind.NO_ROW;
		}
		if (write.after().json == null) {
			return Kind.DELETE;
		}
		return (write.before() == StateRow.ABSENT) ? Kind.INSERT : Kind.UPDATE;
	}

	/** Returns a row's value as statements compare it, which is empty if it has none. */
	static byte[] valueOf(StateRow row) {
		return Objects.requireNonNullElse(row.json, NO_BYTES);
	}

	/** What a write does to the row of its key. */
	enum Kind {

		INSERT,

		/**
		 * An unchanged value is written too. That check prevents the commit of a message
		 * or an answer that is based on a stale value.
		 */
		UPDATE,

		DELETE,

		/** The write has only receipts, messages or timers. */
		NO_ROW

	}

}
