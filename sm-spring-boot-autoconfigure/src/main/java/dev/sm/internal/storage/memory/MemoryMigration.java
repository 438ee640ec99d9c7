package dev.sm.internal.storage.memory;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Predicate;

import dev.sm.internal.storage.NodeErrors;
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
 * Migration support of a memory node, with its records, marks and staged copies. All
 * migration commands hold one lock, so that each sees one record and no two of them use a
 * key at the same time. Commands for keys that do not move need no lock. Like the store,
 * it is shared by all clients of the node.
 */
final class MemoryMigration {

	private final MemoryStore store;

	private final ReentrantLock lock = new ReentrantLock();

	private final Map<String, NodeRecord> records = new ConcurrentHashMap<>();

	private final Map<Bytes, String> moved = new HashMap<>();

	private final Map<String, Item> staged = new HashMap<>();

	MemoryMigration(MemoryStore store) {
		this.store = store;
	}

	/**
	 * Executes a command.
	 * @param execute executes a plain command with its fence
	 */
	Object execute(String node, MigrationCommand<?> command, Function<NodeCommand<?>, Object> execute) {
		this.lock.lock();
		try {
			return locked(node, command, execute);
		}
		finally {
			this.lock.unlock();
		}
	}

	private Object locked(String node, MigrationCommand<?> command, Function<NodeCommand<?>, Object> execute) {
		if (command instanceof MigrationCommand.ReadRecord read) {
			return Optional.ofNullable(this.records.get(read.pool()));
		}
		if (command instanceof MigrationCommand.ListRecords) {
			return Map.copyOf(this.records);
		}
		if (command instanceof MigrationCommand.RaiseRecord raise) {
			return this.records.merge(raise.pool(), raise.record(),
					(stored, raised) -> (stored.compareTo(raised) >= 0) ? stored : raised);
		}
		if (command instanceof MigrationCommand.Step step) {
			return step(node, step, execute);
		}
		if (command instanceof MigrationCommand.ScanKeys scan) {
			return scanKeys(node, scan);
		}
		if (command instanceof MigrationCommand.ListFences) {
			return new FencePage(ScanPage.END, this.store.fences());
		}
		if (command instanceof MigrationCommand.RaiseFences raise) {
			raise.fences().forEach((fence) -> this.store.fenced(fence.scope(), fence.epoch(), () -> {
			}));
			return true;
		}
		if (command instanceof MigrationCommand.CloseConnections) {
			return 0L;
		}
		if (command instanceof MigrationCommand.Drain) {
			return true;
		}
		return move(node, command);
	}

	private Object move(String node, MigrationCommand<?> command) {
		if (command instanceof MigrationCommand.Peek peek) {
			check(node, peek.guard(), (stage) -> stage == Stage.RUN);
			return peek.keys().stream().map(this::peek).toList();
		}
		if (command instanceof MigrationCommand.Stage stage) {
			check(node, stage.guard(), (now) -> now != Stage.SETTLE);
			stage.copies().forEach((staging) -> stage(node, staging));
			return true;
		}
		if (command instanceof MigrationCommand.Mark mark) {
			check(node, mark.guard(), (stage) -> stage == Stage.RUN);
			return mark.markings().stream().map(this::mark).toList();
		}
		if (command instanceof MigrationCommand.Promote promote) {
			check(node, promote.guard(), (stage) -> (stage == Stage.SETTLE) == promote.settling());
			promote.moves().forEach((move) -> promote(new Bytes(move.key()), move.token()));
			return true;
		}
		if (command instanceof MigrationCommand.Unmark unmark) {
			check(node, unmark.guard(), (stage) -> (stage == Stage.SETTLE) == unmark.settling());
			unmark.moves().forEach((move) -> this.moved.remove(new Bytes(move.key()), move.token()));
			return true;
		}
		if (command instanceof MigrationCommand.Discard discard) {
			check(node, discard.guard(), (stage) -> stage == Stage.PREP);
			discard.keys().forEach(this::discard);
			discard.tokens().forEach(this.staged::remove);
			return true;
		}
		throw NodeErrors.unsupported(node, command);
	}

	private List<StepResult> step(String node, MigrationCommand.Step step, Function<NodeCommand<?>, Object> execute) {
		Stage stage = check(node, step.guard(), (now) -> now != Stage.SETTLE);
		List<StepResult> results = new ArrayList<>(step.operations().size());
		for (MigrationCommand.Operation operation : step.operations()) {
			Bytes key = new Bytes(operation.key());
			if (step.place() == Place.SOURCE && !atSource(stage, key)) {
				results.add(StepResult.redirect(this.moved.get(key)));
				continue;
			}
			String token = operation.token();
			if (step.place() == Place.TARGET && token != null) {
				promote(key, token);
			}
			results.add(execute(operation.command(), execute));
		}
		return results;
	}

	private boolean atSource(Stage stage, Bytes key) {
		return stage == Stage.PREP || (stage == Stage.RUN && this.store.get(key) != null);
	}

	private static StepResult execute(NodeCommand<?> command, Function<NodeCommand<?>, Object> execute) {
		try {
			return StepResult.done(execute.apply(command));
		}
		catch (NodeException ex) {
			return StepResult.failed(ex);
		}
	}

	private SourceKeyState peek(byte[] key) {
		Bytes bytes = new Bytes(key);
		Item item = this.store.get(bytes);
		if (item == null) {
			String token = this.moved.get(bytes);
			return (token != null) ? new SourceKeyState(null, token) : SourceKeyState.ABSENT;
		}
		boolean never = item.expiresAt() == Item.NEVER;
		return new SourceKeyState(
				new KeyCopy(KeyCopy.Kind.STRING, item.value(), never ? KeyCopy.NEVER : item.expiresAt(),
						never ? KeyCopy.NEVER : Math.max(1, item.expiresAt() - this.store.now())),
				null);
	}

	private void stage(String node, MigrationCommand.Staging staging) {
		KeyCopy copy = staging.copy();
		if (copy.kind() != KeyCopy.Kind.STRING) {
			throw new NodeCommandException("node '" + node + "' can only store Redis values of type string", null);
		}
		long expiresAt = (copy.remaining() == KeyCopy.NEVER) ? Item.NEVER : this.store.now() + copy.remaining();
		this.staged.put(staging.token(), new Item(copy.bytes(), expiresAt));
	}

	private boolean mark(MigrationCommand.Marking marking) {
		Bytes key = new Bytes(marking.key());
		boolean marked = this.store.update(key,
				(stored) -> same(stored, marking.seen()) ? new Change<>(null, true) : new Change<>(stored, false));
		if (marked) {
			this.moved.put(key, marking.token());
		}
		return marked;
	}

	private static boolean same(@Nullable Item stored, KeyCopy seen) {
		long expiresAt = (seen.expiresAt() == KeyCopy.NEVER) ? Item.NEVER : seen.expiresAt();
		return stored != null && stored.expiresAt() == expiresAt && Arrays.equals(stored.value(), seen.bytes());
	}

	private void promote(Bytes key, String token) {
		Item item = this.staged.remove(token);
		if (item != null && !item.expired(this.store.now())) {
			this.store.update(key, (stored) -> new Change<>(item, true));
		}
	}

	private void discard(byte[] key) {
		Bytes bytes = new Bytes(key);
		this.store.update(bytes, (stored) -> new Change<>(null, true));
		this.moved.remove(bytes);
	}

	/**
	 * Marks and staged copies belong to the last page, so that a key that moves in the
	 * meantime is found in one of them. So do leases, which are sorted elsewhere.
	 */
	private KeyspacePage scanKeys(String node, MigrationCommand.ScanKeys scan) {
		ScanPage page = MemoryScan.page(node, this.store,
				new NodeCommand.Scan(scan.cursor(), scan.prefix(), scan.count()));
		if (page.more()) {
			return new KeyspacePage(page.cursor(), page.keys(), List.of(), List.of());
		}
		String own = scan.pool() + ":";
		List<KeyMove> marks = new ArrayList<>();
		this.moved.forEach((key, token) -> {
			Bytes subject = new Bytes(ReservedKeys.subject(key.array()));
			if (subject.startsWith(scan.prefix()) && token.startsWith(own)) {
				marks.add(new KeyMove(key.array(), token));
			}
		});
		List<byte[]> keys = new ArrayList<>(page.keys());
		keys.addAll(MemoryScan.leases(this.store, scan.prefix()));
		return new KeyspacePage(page.cursor(), keys, marks,
				this.staged.keySet().stream().filter((token) -> token.startsWith(own)).toList());
	}

	private Stage check(String node, Guard guard, Predicate<Stage> allowed) {
		return guard.check(node, this.records.get(guard.pool()), allowed);
	}

}
