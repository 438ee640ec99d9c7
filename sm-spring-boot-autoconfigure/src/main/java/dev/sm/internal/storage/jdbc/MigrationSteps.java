package dev.sm.internal.storage.jdbc;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

import dev.sm.internal.storage.NodeErrors;
import dev.sm.storage.Fence;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyMove;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.MigrationCommand.Marking;
import dev.sm.storage.MigrationCommand.Operation;
import dev.sm.storage.MigrationCommand.Place;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeException;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.NodeRecord.Stage;
import dev.sm.storage.SourceKeyState;
import dev.sm.storage.StepResult;
import org.jspecify.annotations.Nullable;

/**
 * Implementation of the migration commands, inside a transaction of the caller. Each
 * locks the pool's record until the commit.
 */
final class MigrationSteps {

	private final JdbcSession session;

	private final String node;

	private final KeyValueStatements statements;

	private final Entries entries;

	private final MovedKeys moved;

	private final StagedCopies staged;

	MigrationSteps(JdbcSession session, String node, KeyValueStatements statements) {
		this.session = session;
		this.node = node;
		this.statements = statements;
		this.entries = statements.entries();
		this.moved = new MovedKeys(session);
		this.staged = new StagedCopies(session, node, this.entries);
	}

	Object execute(MigrationCommand<?> command) throws SQLException {
		if (command instanceof MigrationCommand.RaiseRecord raise) {
			return raise(raise.pool(), raise.record());
		}
		if (command instanceof MigrationCommand.RaiseFences raise) {
			for (Fence fence : raise.fences().stream().sorted(Comparator.comparing(Fence::scope)).toList()) {
				this.statements.raise(fence);
			}
			return true;
		}
		if (command instanceof MigrationCommand.Step step) {
			return step(step);
		}
		if (command instanceof MigrationCommand.Peek peek) {
			check(peek.guard(), (stage) -> stage == Stage.RUN);
			return peek(peek.keys());
		}
		if (command instanceof MigrationCommand.Stage stage) {
			check(stage.guard(), (now) -> now != Stage.SETTLE);
			this.staged.stage(stage.copies());
			return true;
		}
		if (command instanceof MigrationCommand.Mark mark) {
			check(mark.guard(), (stage) -> stage == Stage.RUN);
			return mark(mark.markings());
		}
		if (command instanceof MigrationCommand.Promote promote) {
			check(promote.guard(), (stage) -> (stage == Stage.SETTLE) == promote.settling());
			this.staged.promote(promote.moves());
			return true;
		}
		if (command instanceof MigrationCommand.Unmark unmark) {
			check(unmark.guard(), (stage) -> (stage == Stage.SETTLE) == unmark.settling());
			this.moved.unmark(unmark.moves());
			return true;
		}
		if (command instanceof MigrationCommand.Discard discard) {
			check(discard.guard(), (stage) -> stage == Stage.PREP);
			this.entries.remove(discard.keys());
			this.moved.discard(discard.keys());
			this.staged.discard(discard.tokens());
			return true;
		}
		throw NodeErrors.unsupported(this.node, command);
	}

	private NodeRecord raise(String pool, NodeRecord raised) throws SQLException {
		NodeRecord found = read(this.session, pool, " for update");
		if (found == null) {
			this.session.update("insert into sm_record (pool, record) values (?, ?)", pool, raised.format());
			return raised;
		}
		if (found.compareTo(raised) >= 0) {
			return found;
		}
		this.session.update("update sm_record set record = ? where pool = ?", raised.format(), pool);
		return raised;
	}

	private List<StepResult> step(MigrationCommand.Step step) throws SQLException {
		Stage stage = check(step.guard(), (now) -> now != Stage.SETTLE);
		List<StepResult> results = new ArrayList<>(step.operations().size());
		for (Operation operation : step.operations()) {
			results.add((step.place() == Place.SOURCE) ? source(stage, operation) : target(operation));
		}
		return results;
	}

	private StepResult source(Stage stage, Operation operation) throws SQLException {
		NodeCommand<?> command = operation.command();
		if (stage == Stage.PREP) {
			return attempt(() -> this.statements.execute(command));
		}
		byte[] key = operation.key();
		Entries.Row row = (stage == Stage.RUN) ? liveRow(key, command) : null;
		return (row != null) ? attempt(() -> this.statements.inPlace(command, row))
				: StepResult.redirect(this.moved.find(key));
	}

	/**
	 * Returns the row of a key, which is locked until the commit if the command may
	 * change it. The statement may have waited for a lock, so only a later time shows
	 * whether the value has expired, in which case other instances may already use the
	 * new node.
	 */
	private Entries.@Nullable Row liveRow(byte[] key, NodeCommand<?> command) throws SQLException {
		boolean change = !(command instanceof NodeCommand.Get || command instanceof NodeCommand.GetWithTtl);
		Entries.Row row = this.entries.find(key, change);
		if (row != null && change && row.expiresAt() != null) {
			row = new Entries.Row(row.value(), row.expiresAt(), this.session.time());
		}
		return (row != null && row.live()) ? row : null;
	}

	private StepResult target(Operation operation) throws SQLException {
		String token = operation.token();
		if (token != null) {
			this.staged.promote(List.of(new KeyMove(operation.key(), token)));
		}
		return attempt(() -> this.statements.execute(operation.command()));
	}

	private static StepResult attempt(Work work) throws SQLException {
		try {
			return StepResult.done(work.run());
		}
		catch (NodeException ex) {
			return StepResult.failed(ex);
		}
	}

	private List<SourceKeyState> peek(List<byte[]> keys) throws SQLException {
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
		Long at = row.expiresAt();
		return new KeyCopy(KeyCopy.Kind.STRING, row.value(), (at != null) ? at : KeyCopy.NEVER,
				(at != null) ? Math.max(1, at - row.now()) : KeyCopy.NEVER);
	}

	private List<Boolean> mark(List<Marking> markings) throws SQLException {
		Map<ByteBuffer, Entries.Row> rows = this.entries.find(markings.stream().map(Marking::key).toList(), true);
		List<Boolean> results = new ArrayList<>(markings.size());
		List<KeyMove> marks = new ArrayList<>();
		for (Marking marking : markings) {
			boolean same = same(rows.get(ByteBuffer.wrap(marking.key())), marking.seen());
			results.add(same);
			if (same) {
				marks.add(new KeyMove(marking.key(), marking.token()));
			}
		}
		this.entries.remove(marks.stream().map(KeyMove::key).toList());
		this.moved.mark(marks);
		return results;
	}

	private static boolean same(Entries.@Nullable Row row, KeyCopy seen) {
		if (row == null || !row.live() || seen.kind() != KeyCopy.Kind.STRING) {
			return false;
		}
		Long at = row.expiresAt();
		return ((at != null) ? at : KeyCopy.NEVER) == seen.expiresAt() && Arrays.equals(row.value(), seen.bytes());
	}

	private Stage check(Guard guard, Predicate<Stage> allowed) throws SQLException {
		return guard.check(this.node, read(this.session, guard.pool(), this.session.dialect().share()), allowed);
	}

	static @Nullable NodeRecord read(JdbcSession session, String pool, String lock) throws SQLException {
		List<String> found = session.query("select record from sm_record where pool = ?" + lock,
				(row) -> JdbcSession.text(row.getBytes(1)), pool);
		return found.isEmpty() ? null : NodeRecord.parse(found.get(0));
	}

	/** Function that executes one operation. */
	private interface Work {

		Object run() throws SQLException;

	}

}
