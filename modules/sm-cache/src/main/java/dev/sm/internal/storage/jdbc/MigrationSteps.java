package dev.sm.internal.storage.jdbc;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

import dev.sm.internal.storage.Utf8;
import dev.sm.storage.Fence;
import dev.sm.storage.FencePage;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyMove;
import dev.sm.storage.KeyspacePage;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.MigrationCommand.Marking;
import dev.sm.storage.MigrationCommand.Operation;
import dev.sm.storage.MigrationCommand.Place;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeException;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.NodeRecord.Stage;
import dev.sm.storage.NodeSize;
import dev.sm.storage.SourceKeyState;
import dev.sm.storage.StepResult;
import org.jspecify.annotations.Nullable;

/**
 * Executes the commands of a migration, inside the transaction that {@link JdbcCommands}
 * manages. A command with a guard takes a shared lock on the pool's record, so the stage
 * that it has checked cannot change before its transaction ends.
 * <p>
 * A command that has no result returns {@code true}.
 */
final class MigrationSteps implements MigrationCommand.MigrationVisitor<Object, SQLException> {

	private static final String READ_RECORD = "select record from sm_record where pool = ? %s";

	private static final String INSERT_RECORD = "insert into sm_record (record, pool) values (?, ?)";

	private static final String UPDATE_RECORD = "update sm_record set record = ? where pool = ?";

	private final JdbcSession session;

	private final String node;

	private final KeyValueStatements statements;

	private final Entries entries;

	private final MovedKeys moved;

	private final StagedCopies copies;

	MigrationSteps(JdbcSession session, String node, KeyValueStatements statements) {
		this.session = session;
		this.node = node;
		this.statements = statements;
		this.entries = new Entries(session, node);
		this.moved = new MovedKeys(session);
		this.copies = new StagedCopies(session, node, this.entries);
	}

	@Override
	public Optional<NodeRecord> readRecord(MigrationCommand.ReadRecord read) throws SQLException {
		return Optional.ofNullable(findRecord(this.session, read.pool(), ""));
	}

	@Override
	public Map<String, NodeRecord> listRecords(MigrationCommand.ListRecords list) throws SQLException {
		return new TableScans(this.session, this.node).records();
	}

	@Override
	public KeyspacePage scanKeys(MigrationCommand.ScanKeys scan) throws SQLException {
		return new TableScans(this.session, this.node).scanKeys(scan);
	}

	@Override
	public FencePage listFences(MigrationCommand.ListFences list) throws SQLException {
		return new TableScans(this.session, this.node).fences(list.cursor());
	}

	@Override
	public NodeSize measure(MigrationCommand.Measure measure) throws SQLException {
		return this.entries.size(measure.prefix());
	}

	@Override
	public Long closeConnections(MigrationCommand.CloseConnections close) throws SQLException {
		return new WriterLeases(this.session).removeOthers(close);
	}

	@Override
	public Boolean drain(MigrationCommand.Drain drain) {
		// JdbcCommands has waited for the transactions, as only it knows their lease
		return true;
	}

	@Override
	public Boolean raiseFences(MigrationCommand.RaiseFences raise) throws SQLException {
		for (Fence fence : raise.fences().stream().sorted(Comparator.comparing(Fence::scope)).toList()) {
			this.statements.raise(fence);
		}
		return true;
	}

	/**
	 * Stores copies on their new node, where no read sees them until they are promoted.
	 */
	@Override
	public Boolean stage(MigrationCommand.Stage command) throws SQLException {
		requireNotSettling(command.guard());
		this.copies.stage(command.copies());
		return true;
	}

	@Override
	public Boolean promote(MigrationCommand.Promote promote) throws SQLException {
		requireStage(promote.guard(), (stage) -> (stage == Stage.SETTLE) == promote.settling());
		this.copies.promote(promote.moves());
		return true;
	}

	@Override
	public Boolean unmark(MigrationCommand.Unmark unmark) throws SQLException {
		requireStage(unmark.guard(), (stage) -> (stage == Stage.SETTLE) == unmark.settling());
		this.moved.unmark(unmark.moves());
		return true;
	}

	@Override
	public Boolean discard(MigrationCommand.Discard discard) throws SQLException {
		requireStage(discard.guard(), (stage) -> stage == Stage.PREP || discard.keys().isEmpty());
		this.entries.delete(discard.keys());
		this.moved.discard(discard.keys());
		this.copies.discard(discard.tokens());
		return true;
	}

	@Override
	public NodeRecord raiseRecord(MigrationCommand.RaiseRecord raise) throws SQLException {
		NodeRecord found = findRecord(this.session, raise.pool(), "for update");
		if (found != null && found.compareTo(raise.record()) >= 0) {
			return found;
		}
		this.session.update((found != null) ? UPDATE_RECORD : INSERT_RECORD, raise.record().format(), raise.pool());
		return raise.record();
	}

	@Override
	public List<StepResult> step(MigrationCommand.Step step) throws SQLException {
		Stage stage = requireNotSettling(step.guard());
		List<StepResult> results = new ArrayList<>(step.operations().size());
		for (Operation operation : step.operations()) {
			if (step.place() == Place.SOURCE) {
				results.add(executeOnSource(stage, operation));
			}
			else {
				results.add(executeOnTarget(operation));
			}
		}
		return results;
	}

	/**
	 * Executes an operation on a key's old node, or redirects it to the new node if keys
	 * are moving and this one is not here.
	 */
	private StepResult executeOnSource(Stage stage, Operation operation) throws SQLException {
		NodeCommand<?> command = operation.command();
		if (stage == Stage.PREP) {
			return attempt(this.statements, command);
		}
		byte[] key = operation.key();
		Entries.Row row = (stage == Stage.RUN) ? liveRow(key, command.writes()) : null;
		return (row != null) ? attempt(new KeyValueStatements(this.session, this.node, row), command)
				: StepResult.redirect(this.moved.find(key));
	}

	/**
	 * Returns a key's row unless it has expired, and locks it if the command may change
	 * it. The value may expire during the wait for that lock, and other instances may
	 * then already use the key on the new node. So the database's time is read again
	 * afterwards.
	 */
	private Entries.@Nullable Row liveRow(byte[] key, boolean change) throws SQLException {
		Entries.Row row = this.entries.find(key, change);
		if (row != null && change && row.expiresAtEpochMillis() != null) {
			row = new Entries.Row(row.value(), row.expiresAtEpochMillis(), this.session.nowEpochMillis());
		}
		return (row != null && row.live()) ? row : null;
	}

	/**
	 * Executes an operation on a key's new node. If the old node has named a staged copy,
	 * that is promoted first, or the operation would miss the key's value.
	 */
	private StepResult executeOnTarget(Operation operation) throws SQLException {
		String token = operation.token();
		if (token != null) {
			this.copies.promote(List.of(new KeyMove(operation.key(), token)));
		}
		return attempt(this.statements, operation.command());
	}

	private static StepResult attempt(KeyValueStatements statements, NodeCommand<?> command) throws SQLException {
		try {
			return StepResult.done(statements.execute(command));
		}
		catch (NodeException ex) {
			return StepResult.failed(ex);
		}
	}

	@Override
	public List<SourceKeyState> peek(MigrationCommand.Peek peek) throws SQLException {
		requireStage(peek.guard(), (stage) -> stage == Stage.RUN);
		List<byte[]> keys = this.entries.keysThatFit(peek.keys(), peek.maxBytes());
		Map<ByteBuffer, Entries.Row> rows = this.entries.find(keys, false);
		Map<ByteBuffer, String> tokens = this.moved.find(keys);
		List<SourceKeyState> peeked = new ArrayList<>(keys.size());
		for (byte[] key : keys) {
			Entries.Row row = rows.get(ByteBuffer.wrap(key));
			String token = tokens.get(ByteBuffer.wrap(key));
			if (row != null && row.live()) {
				peeked.add(new SourceKeyState(copy(row), null));
			}
			else {
				peeked.add((token != null) ? new SourceKeyState(null, token) : SourceKeyState.ABSENT);
			}
		}
		return peeked;
	}

	private static KeyCopy copy(Entries.Row row) {
		Long expiresAtEpochMillis = row.expiresAtEpochMillis();
		return new KeyCopy(KeyCopy.Kind.STRING, row.value(),
				(expiresAtEpochMillis != null) ? expiresAtEpochMillis : KeyCopy.NEVER, row.remainingMillis());
	}

	@Override
	public List<Boolean> mark(MigrationCommand.Mark mark) throws SQLException {
		requireStage(mark.guard(), (stage) -> stage == Stage.RUN);
		List<Marking> markings = mark.markings();
		Map<ByteBuffer, Entries.Row> rows = this.entries.find(markings.stream().map(Marking::key).toList(), true);
		List<Boolean> results = new ArrayList<>(markings.size());
		List<KeyMove> marks = new ArrayList<>();
		for (Marking marking : markings) {
			boolean same = isUnchanged(rows.get(ByteBuffer.wrap(marking.key())), marking.seen());
			results.add(same);
			if (same) {
				marks.add(new KeyMove(marking.key(), marking.token()));
			}
		}
		this.entries.delete(marks.stream().map(KeyMove::key).toList());
		this.moved.mark(marks);
		return results;
	}

	private static boolean isUnchanged(Entries.@Nullable Row row, KeyCopy seen) {
		if (row == null || !row.live() || seen.kind() != KeyCopy.Kind.STRING) {
			return false;
		}
		Long expiresAtEpochMillis = row.expiresAtEpochMillis();
		return ((expiresAtEpochMillis != null) ? expiresAtEpochMillis : KeyCopy.NEVER) == seen.expiresAt()
				&& Arrays.equals(row.value(), seen.bytes());
	}

	private Stage requireNotSettling(Guard guard) throws SQLException {
		return requireStage(guard, (stage) -> stage != Stage.SETTLE);
	}

	/**
	 * Locks the pool's record, and returns its stage. Throws if the node is in another
	 * migration, or at a stage that does not allow the command.
	 */
	private Stage requireStage(Guard guard, Predicate<Stage> allowed) throws SQLException {
		return guard.check(this.node, findRecord(this.session, guard.pool(), this.session.dialect().forShare()),
				allowed);
	}

	static @Nullable NodeRecord findRecord(JdbcSession session, String pool, String lock) throws SQLException {
		List<String> found = session.query(READ_RECORD.formatted(lock), (row) -> Utf8.text(row.getBytes(1)), pool);
		return found.isEmpty() ? null : NodeRecord.parse(found.get(0));
	}

}
