package dev.sm.storage;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * Command to a node during a migration. Each is one atomic step of the node for each key.
 * Commands with a {@link Guard} have no effect and fail with
 * {@link PhaseMismatchException} unless the node's record matches.
 * <p>
 * During a migration, a key on its old node is a value, a mark that it has moved under a
 * token, or absent. On its new node, it is live, or staged under a token and invisible.
 * Each token is used for one staged copy only.
 *
 * @param <R> the type of the response
 */
public sealed interface MigrationCommand<R> extends NodeCommand<R> {

	/**
	 * Calls the method of a visitor that takes this command.
	 * @param visitor the visitor
	 * @param <T> the type of the result
	 * @param <X> the type of the exception that a method may throw
	 * @return what that method returns
	 * @throws X if that method throws it
	 */
	<T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X;

	@Override
	default <T, X extends Exception> T accept(Visitor<T, X> visitor) throws X {
		return visitor.migration(this);
	}

	/**
	 * Function with one method for each command of a migration.
	 *
	 * @param <T> the type of the result
	 * @param <X> the type of the exception that a method may throw
	 */
	interface MigrationVisitor<T, X extends Exception> {

		T readRecord(ReadRecord command) throws X;

		T listRecords(ListRecords command) throws X;

		T raiseRecord(RaiseRecord command) throws X;

		T step(Step command) throws X;

		T peek(Peek command) throws X;

		T stage(Stage command) throws X;

		T mark(Mark command) throws X;

		T promote(Promote command) throws X;

		T unmark(Unmark command) throws X;

		T scanKeys(ScanKeys command) throws X;

		T measure(Measure command) throws X;

		T discard(Discard command) throws X;

		T listFences(ListFences command) throws X;

		T raiseFences(RaiseFences command) throws X;

		T closeConnections(CloseConnections command) throws X;

		T drain(Drain command) throws X;

	}

	/**
	 * Precondition on the record of a node.
	 *
	 * @param pool the pool
	 * @param migrationId the id of the migration
	 * @param settled whether the sender has made sure that the keys of the command have
	 * no unfinished move from before an abort. For such a command, the stage
	 * {@link NodeRecord.Stage#SETTLE} counts as {@link NodeRecord.Stage#RUN}
	 */
	record Guard(String pool, long migrationId, boolean settled) {

		/**
		 * Creates a guard for keys that may have an unfinished move.
		 * @param pool the pool
		 * @param migrationId the id of the migration
		 */
		public Guard(String pool, long migrationId) {
			this(pool, migrationId, false);
		}

		/**
		 * Checks the record of a node.
		 * @param node the node's id
		 * @param record the record, or {@code null} if there is none
		 * @param allowed the stages in which the command is executed
		 * @return the stage that applies to the command
		 * @throws PhaseMismatchException if the record does not match
		 */
		public NodeRecord.Stage check(String node, @Nullable NodeRecord record, Predicate<NodeRecord.Stage> allowed) {
			if (record != null && record.migrationId() == this.migrationId) {
				NodeRecord.Stage stage = (this.settled && record.stage() == NodeRecord.Stage.SETTLE)
						? NodeRecord.Stage.RUN : record.stage();
				if (allowed.test(stage)) {
					return stage;
				}
			}
			throw new PhaseMismatchException(node, this, (record != null) ? record.format() : "none");
		}

	}

	/**
	 * Command that returns the record of a pool.
	 *
	 * @param pool the pool
	 */
	record ReadRecord(String pool) implements MigrationCommand<Optional<NodeRecord>>, Query {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.readRecord(this);
		}

	}

	/**
	 * Command that returns the records of all pools that use the node, by pool.
	 */
	record ListRecords() implements MigrationCommand<Map<String, NodeRecord>>, Query {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.listRecords(this);
		}

	}

	/**
	 * Command that raises the record of a pool unless it is higher, and returns the
	 * current record.
	 *
	 * @param pool the pool
	 * @param record the record
	 */
	record RaiseRecord(String pool, NodeRecord record) implements MigrationCommand<NodeRecord> {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.raiseRecord(this);
		}

	}

	/**
	 * Command that executes operations on single keys, independently of each other, on
	 * their old or new node. The results are in the same order.
	 * <p>
	 * A {@link NodeCommand.Resp} is the only operation of its step, and may have several
	 * keys. It is never redirected: the old node rejects it unless nothing has moved yet
	 * (stage {@link NodeRecord.Stage#PREP}), and its keys must have moved before the new
	 * node gets it.
	 *
	 * @param guard the expected record; rejected in stage {@link NodeRecord.Stage#SETTLE}
	 * @param place whether this node is the old or the new one
	 * @param operations the operations
	 */
	record Step(Guard guard, Place place, List<Operation> operations) implements MigrationCommand<List<StepResult>> {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.step(this);
		}

	}

	/** Role of a node for a key that moves. */
	enum Place {

		/** The old node, which decides whether the key is still there. */
		SOURCE,

		/** The new node. */
		TARGET

	}

	/**
	 * Operation on one key.
	 *
	 * @param command a {@link KeyCommand} with exactly one key, or a
	 * {@link NodeCommand.Resp}
	 * @param token the token with which the old node redirected it, or {@code null}
	 */
	record Operation(NodeCommand<?> command, @Nullable String token) {

		/**
		 * Returns the key of the command.
		 * @return the key
		 * @throws IllegalArgumentException if the command does not have exactly one key
		 */
		public byte[] key() {
			List<byte[]> keys = this.command.keys();
			if (keys.size() == 1) {
				return keys.get(0);
			}
			throw new IllegalArgumentException(
					"an operation must name one key (was " + this.command.getClass().getSimpleName() + ")");
		}

	}

	/**
	 * Command that returns the state of keys on their old node; requires stage
	 * {@link NodeRecord.Stage#RUN}. The response ends before the first key whose value
	 * would exceed {@code maxBytes}, so it can even be empty. The node must not read or
	 * serialize that value, which may take long. A value of more than 1 MB may count
	 * several times if it is slow to serialize.
	 *
	 * @param guard the expected record
	 * @param keys the keys
	 * @param maxBytes the maximum size of all values together
	 */
	record Peek(Guard guard, List<byte[]> keys,
			long maxBytes) implements MigrationCommand<List<SourceKeyState>>, Query {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.peek(this);
		}

	}

	/**
	 * Command that stores copies on their new node, invisible until they are promoted;
	 * returns {@code true}. A copy keeps the remaining TTL of its original.
	 *
	 * @param guard the expected record; rejected in stage {@link NodeRecord.Stage#SETTLE}
	 * @param copies the copies
	 */
	record Stage(Guard guard, List<Staging> copies) implements MigrationCommand<Boolean> {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.stage(this);
		}

	}

	/**
	 * Copy with its token.
	 *
	 * @param token the token, which was never used before
	 * @param copy the copy
	 */
	record Staging(String token, KeyCopy copy) {

	}

	/**
	 * Command that replaces values on their old node by marks, if value and expiry are
	 * unchanged; returns for each whether it was replaced. It requires stage
	 * {@link NodeRecord.Stage#RUN}, so that stale copies on a closed node do not return.
	 *
	 * @param guard the expected record
	 * @param markings the keys to mark
	 */
	record Mark(Guard guard, List<Marking> markings) implements MigrationCommand<List<Boolean>> {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.mark(this);
		}

	}

	/**
	 * Key to mark as moved.
	 *
	 * @param key the key
	 * @param seen the value that was read
	 * @param token the token of the staged copy
	 */
	record Marking(byte[] key, KeyCopy seen, String token) {

	}

	/**
	 * Command that makes staged copies live on their new node, if they are still staged;
	 * returns {@code true}.
	 *
	 * @param guard the expected record
	 * @param settling whether stage {@link NodeRecord.Stage#SETTLE} is required;
	 * otherwise it is rejected
	 * @param moves the keys and tokens
	 */
	record Promote(Guard guard, boolean settling, List<KeyMove> moves) implements MigrationCommand<Boolean> {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.promote(this);
		}

	}

	/**
	 * Command that removes marks on the old node, if they have these tokens; returns
	 * {@code true}.
	 *
	 * @param guard the expected record
	 * @param settling whether stage {@link NodeRecord.Stage#SETTLE} is required;
	 * otherwise it is rejected
	 * @param moves the keys and tokens
	 */
	record Unmark(Guard guard, boolean settling, List<KeyMove> moves) implements MigrationCommand<Boolean> {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.unmark(this);
		}

	}

	/**
	 * Command that returns a page of everything that the node holds for a pool. All pages
	 * together contain everything that exists during the whole scan at least once.
	 *
	 * @param pool the pool, whose tokens start with its name and a colon
	 * @param cursor {@link ScanPage#START} or the cursor of the previous page
	 * @param prefix the prefix of the keys; empty for all
	 * @param count the approximate number of keys to scan: 1 to 10,000
	 */
	record ScanKeys(String pool, String cursor, byte[] prefix,
			int count) implements MigrationCommand<KeyspacePage>, Query {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.scanKeys(this);
		}

	}

	/**
	 * Command that estimates the size of the node, from a sample if counting would take
	 * long.
	 *
	 * @param prefix the prefix of the keys; empty for all
	 */
	record Measure(byte[] prefix) implements MigrationCommand<NodeSize>, Query {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.measure(this);
		}

	}

	/**
	 * Command that removes misplaced keys and unused copies; returns {@code true}. If it
	 * names keys, it requires stage {@link NodeRecord.Stage#PREP}. Copies can be removed
	 * in every stage.
	 *
	 * @param guard the expected record
	 * @param keys the keys to remove, with their marks
	 * @param tokens the tokens of the staged copies to remove
	 */
	record Discard(Guard guard, List<byte[]> keys, List<String> tokens) implements MigrationCommand<Boolean> {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.discard(this);
		}

	}

	/**
	 * Command that returns a page of the epochs that the node has seen.
	 *
	 * @param cursor {@link ScanPage#START} or the cursor of the previous page
	 */
	record ListFences(String cursor) implements MigrationCommand<FencePage>, Query {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.listFences(this);
		}

	}

	/**
	 * Command that raises the epochs of ownerships, except those of which the node has
	 * seen a higher epoch. It returns {@code true}.
	 *
	 * @param fences the ownerships
	 */
	record RaiseFences(List<Fence> fences) implements MigrationCommand<Boolean> {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.raiseFences(this);
		}

	}

	/**
	 * Command that closes the connections of participants that have not confirmed a
	 * change of phase, with all unread commands. It returns their number. A node without
	 * connections returns 0.
	 *
	 * @param prefix the prefix of the names of the pool's connections
	 * @param keep the names of the connections to keep
	 */
	record CloseConnections(String prefix, Set<String> keep) implements MigrationCommand<Long> {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.closeConnections(this);
		}

	}

	/**
	 * Command that returns {@code true} once no command that this object has sent before
	 * can be executed any more.
	 */
	record Drain() implements MigrationCommand<Boolean> {

		@Override
		public <T, X extends Exception> T accept(MigrationVisitor<T, X> visitor) throws X {
			return visitor.drain(this);
		}

	}

}
