package dev.sm.internal.storage.memory;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

import dev.sm.internal.storage.ByteArrays;
import dev.sm.internal.storage.memory.MemoryStore.Change;
import dev.sm.storage.FencePage;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyMove;
import dev.sm.storage.KeyspacePage;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.MigrationCommand.Place;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeException;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.NodeRecord.Stage;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.ScanPage;
import dev.sm.storage.SourceKeyState;
import dev.sm.storage.StepResult;
import org.jspecify.annotations.Nullable;

/**
 * Executes the migration commands of a memory node. They all hold one lock, so the pool's
 * record cannot change during a command, and no two of them use a key at the same time.
 * Commands for keys that do not move bypass this class and its lock.
 */
final class MemoryMigration implements MigrationCommand.MigrationVisitor<Object, RuntimeException> {

	private final String node;

	private final MemoryStore store;

	private final State state;

	private final Function<NodeCommand<?>, Object> plain;

	/**
	 * @param plain executes a command on keys, with its fence
	 */
	MemoryMigration(String node, MemoryStore store, Function<NodeCommand<?>, Object> plain) {
		this.node = node;
		this.store = store;
		this.state = store.migration();
		this.plain = plain;
	}

	Object execute(MigrationCommand<?> command) {
		synchronized (this.state) {
			return command.accept(this);
		}
	}

	@Override
	public Object readRecord(MigrationCommand.ReadRecord read) {
		return Optional.ofNullable(this.state.records.get(read.pool()));
	}

	@Override
	public Object listRecords(MigrationCommand.ListRecords list) {
		return Map.copyOf(this.state.records);
	}

	@Override
	public Object raiseRecord(MigrationCommand.RaiseRecord raise) {
		return this.state.records.merge(raise.pool(), raise.record(),
				(stored, raised) -> (stored.compareTo(raised) >= 0) ? stored : raised);
	}

	@Override
	public Object listFences(MigrationCommand.ListFences list) {
		return new FencePage(ScanPage.END, this.store.fences());
	}

	@Override
	public Object raiseFences(MigrationCommand.RaiseFences raise) {
		raise.fences().forEach((fence) -> this.store.runFenced(fence, () -> true));
		return true;
	}

	@Override
	public Object measure(MigrationCommand.Measure measure) {
		return MemoryScan.size(this.store, measure.prefix());
	}

	@Override
	public Object closeConnections(MigrationCommand.CloseConnections close) {
		return 0L;
	}

	@Override
	public Object drain(MigrationCommand.Drain drain) {
		return true;
	}

	@Override
	public Object peek(MigrationCommand.Peek peek) {
		check(peek.guard(), (stage) -> stage == Stage.RUN);
		List<SourceKeyState> peeked = new ArrayList<>();
		long bytes = 0;
		for (byte[] key : peek.keys()) {
			SourceKeyState state = stateOf(key);
			bytes += (state.copy() != null) ? state.copy().bytes().length : 0;
			if (bytes > peek.maxBytes()) {
				break;
			}
			peeked.add(state);
		}
		return peeked;
	}

	@Override
	public Object mark(MigrationCommand.Mark mark) {
		check(mark.guard(), (stage) -> stage == Stage.RUN);
		return mark.markings().stream().map(this::markIfUnchanged).toList();
	}

	@Override
	public Object promote(MigrationCommand.Promote promote) {
		check(promote.guard(), (stage) -> (stage == Stage.SETTLE) == promote.settling());
		promote.moves().forEach((move) -> makeLive(move.key(), move.token()));
		return true;
	}

	@Override
	public Object unmark(MigrationCommand.Unmark unmark) {
		check(unmark.guard(), (stage) -> (stage == Stage.SETTLE) == unmark.settling());
		unmark.moves().forEach((move) -> this.state.moved.remove(move.key(), move.token()));
		return true;
	}

	@Override
	public Object step(MigrationCommand.Step step) {
		Stage stage = check(step.guard(), (now) -> now != Stage.SETTLE);
		List<StepResult> results = new ArrayList<>(step.operations().size());
		for (MigrationCommand.Operation operation : step.operations()) {
			byte[] key = operation.key();
			if (step.place() == Place.SOURCE && !isServedBySource(stage, key)) {
				results.add(StepResult.redirect(this.state.moved.get(key)));
				continue;
			}
			String token = operation.token();
			if (step.place() == Place.TARGET && token != null) {
				makeLive(key, token);
			}
			results.add(attempt(operation.command()));
		}
		return results;
	}

	/**
	 * Whether the old node executes an operation on a key. Once keys are moving, it only
	 * serves those that it still has. If it created one, the key could exist on both
	 * nodes.
	 */
	private boolean isServedBySource(Stage stage, byte[] key) {
		return stage == Stage.PREP || (stage == Stage.RUN && this.store.get(key) != null);
	}

	private StepResult attempt(NodeCommand<?> command) {
		try {
			return StepResult.done(this.plain.apply(command));
		}
		catch (NodeException ex) {
			return StepResult.failed(ex);
		}
	}

	private SourceKeyState stateOf(byte[] key) {
		Item item = this.store.get(key);
		if (item == null) {
			String token = this.state.moved.get(key);
			return (token != null) ? new SourceKeyState(null, token) : SourceKeyState.ABSENT;
		}
		boolean never = item.expiresAtMonotonicMillis() == Item.NEVER_MONOTONIC_MILLIS;
		long expiresAtMonotonicMillis = never ? KeyCopy.NEVER : item.expiresAtMonotonicMillis();
		long remainingMillis = never ? KeyCopy.NEVER
				: Math.max(1, item.expiresAtMonotonicMillis() - this.store.nowMonotonicMillis());
		return new SourceKeyState(
				new KeyCopy(KeyCopy.Kind.STRING, item.value(), expiresAtMonotonicMillis, remainingMillis), null);
	}

	@Override
	public Object stage(MigrationCommand.Stage stage) {
		check(stage.guard(), (now) -> now != Stage.SETTLE);
		for (MigrationCommand.Staging staging : stage.copies()) {
			KeyCopy copy = staging.copy();
			if (copy.kind() != KeyCopy.Kind.STRING) {
				throw new NodeCommandException("node '" + this.node + "' can only store Redis values of type string",
						null);
			}
			long expiresAtMonotonicMillis = (copy.remaining() == KeyCopy.NEVER) ? Item.NEVER_MONOTONIC_MILLIS
					: this.store.nowMonotonicMillis() + copy.remaining();
			this.state.staged.put(staging.token(), new Item(copy.bytes(), expiresAtMonotonicMillis));
		}
		return true;
	}

	private boolean markIfUnchanged(MigrationCommand.Marking marking) {
		byte[] key = marking.key();
		boolean marked = this.store.update(key, (stored) -> isUnchanged(stored, marking.seen())
				? new Change<>(null, true) : new Change<>(stored, false));
		if (marked) {
			this.state.moved.put(key, marking.token());
		}
		return marked;
	}

	private static boolean isUnchanged(@Nullable Item stored, KeyCopy seen) {
		long expiresAtMonotonicMillis = (seen.expiresAt() == KeyCopy.NEVER) ? Item.NEVER_MONOTONIC_MILLIS
				: seen.expiresAt();
		return stored != null && stored.expiresAtMonotonicMillis() == expiresAtMonotonicMillis
				&& Arrays.equals(stored.value(), seen.bytes());
	}

	private void makeLive(byte[] key, String token) {
		Item item = this.state.staged.remove(token);
		if (item != null && !item.expired(this.store.nowMonotonicMillis())) {
			this.store.update(key, (stored) -> new Change<>(item, true));
		}
	}

	@Override
	public Object discard(MigrationCommand.Discard discard) {
		check(discard.guard(), (stage) -> stage == Stage.PREP || discard.keys().isEmpty());
		for (byte[] key : discard.keys()) {
			this.store.update(key, (stored) -> new Change<>(null, true));
			this.state.moved.remove(key);
		}
		discard.tokens().forEach(this.state.staged::remove);
		return true;
	}

	/**
	 * Returns a page of keys. Marks and staged copies are listed with the last page, so
	 * that a key that begins to move during the scan is still found, by its mark. Leases
	 * are added there too, because their names do not start with the pool's prefix.
	 */
	@Override
	public Object scanKeys(MigrationCommand.ScanKeys scan) {
		ScanPage page = MemoryScan.page(this.node, this.store,
				new NodeCommand.Scan(scan.cursor(), scan.prefix(), scan.count()));
		if (page.more()) {
			return new KeyspacePage(page.cursor(), page.keys(), List.of(), List.of());
		}
		String tokenPrefix = scan.pool() + ":";
		List<KeyMove> marks = new ArrayList<>();
		this.state.moved.forEach((key, token) -> {
			if (ByteArrays.startsWith(ReservedKeys.subject(key), scan.prefix()) && token.startsWith(tokenPrefix)) {
				marks.add(new KeyMove(key, token));
			}
		});
		List<byte[]> keys = new ArrayList<>(page.keys());
		keys.addAll(MemoryScan.leases(this.store, scan.prefix()));
		return new KeyspacePage(page.cursor(), keys, marks,
				this.state.staged.keySet().stream().filter((token) -> token.startsWith(tokenPrefix)).toList());
	}

	private Stage check(Guard guard, Predicate<Stage> allowed) {
		return guard.check(this.node, this.state.records.get(guard.pool()), allowed);
	}

	/** The migration data that all clients of a node share. It is also their lock. */
	static final class State {

		private final Map<String, NodeRecord> records = new HashMap<>();

		/** The marks: for each key that has left, the token of its staged copy. */
		private final Map<byte[], String> moved = new TreeMap<>(Arrays::compareUnsigned);

		/** The copies that have arrived but are not yet visible, by token. */
		private final Map<String, Item> staged = new HashMap<>();

	}

}
