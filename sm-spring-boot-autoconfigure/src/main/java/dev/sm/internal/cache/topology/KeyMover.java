package dev.sm.internal.cache.topology;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyMove;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.MigrationCommand.Mark;
import dev.sm.storage.MigrationCommand.Marking;
import dev.sm.storage.MigrationCommand.Peek;
import dev.sm.storage.MigrationCommand.Promote;
import dev.sm.storage.MigrationCommand.Stage;
import dev.sm.storage.MigrationCommand.Staging;
import dev.sm.storage.MigrationCommand.Unmark;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.SourceKeyState;
import org.jspecify.annotations.Nullable;

/**
 * Component that moves keys from one node to another in five steps: peek, stage, mark,
 * promote, unmark. No step blocks a reader or a writer. A copy is invisible until the
 * mark on the old node redirects to it, so a lost or late step has no visible effect.
 * Each copy has a token of its own. Several movers may move the same key at once.
 * Thread-safe.
 */
public final class KeyMover {

	private final String pool;

	private final String name;

	private final AtomicLong counter = new AtomicLong();

	/**
	 * @param pool the encoded name of the pool
	 * @param name the unique name of this mover
	 */
	public KeyMover(String pool, String name) {
		this.pool = pool;
		this.name = name;
	}

	/**
	 * Moves keys. A key that changes in the meantime stays where it is.
	 * @return the result; the future fails if a node rejects a step or does not respond
	 */
	public CompletableFuture<Result> move(long migrationId, PoolNode source, PoolNode target, List<byte[]> keys) {
		Guard guard = new Guard(this.pool, migrationId);
		return source.send(new Peek(guard, keys), null)
			.thenCompose((peeked) -> move(guard, source, target, keys, peeked))
			.exceptionallyCompose((failure) -> {
				boolean refused = Futures.unwrap(failure) instanceof NodeCommandException;
				return (refused && keys.size() > 1) ? oneByOne(migrationId, source, target, keys, 0, Result.NOTHING)
						: (refused ? CompletableFuture.completedFuture(Result.refused(Futures.unwrap(failure)))
								: CompletableFuture.failedFuture(Futures.unwrap(failure)));
			});
	}

	/** A value that cannot be moved must not block the others. */
	private CompletableFuture<Result> oneByOne(long migrationId, PoolNode source, PoolNode target, List<byte[]> keys,
			int index, Result before) {
		if (index == keys.size()) {
			return CompletableFuture.completedFuture(before);
		}
		return move(migrationId, source, target, List.of(keys.get(index)))
			.thenCompose((result) -> oneByOne(migrationId, source, target, keys, index + 1, before.plus(result)));
	}

	private CompletableFuture<Result> move(Guard guard, PoolNode source, PoolNode target, List<byte[]> keys,
			List<SourceKeyState> peeked) {
		List<KeyMove> marked = new ArrayList<>();
		List<Marking> markings = new ArrayList<>();
		List<Staging> copies = new ArrayList<>();
		for (int i = 0; i < keys.size(); i++) {
			KeyCopy copy = peeked.get(i).copy();
			String token = peeked.get(i).token();
			if (copy != null) {
				String fresh = this.pool + ":" + guard.migrationId() + ":" + this.name + ":"
						+ this.counter.incrementAndGet();
				copies.add(new Staging(fresh, copy));
				markings.add(new Marking(keys.get(i), copy, fresh));
			}
			else if (token != null) {
				marked.add(new KeyMove(keys.get(i), token));
			}
		}
		return mark(guard, source, target, copies, markings).thenCompose((responses) -> {
			List<byte[]> changed = new ArrayList<>();
			for (int i = 0; i < responses.size(); i++) {
				Marking marking = markings.get(i);
				if (responses.get(i)) {
					marked.add(new KeyMove(marking.key(), marking.token()));
				}
				else {
					changed.add(marking.key());
				}
			}
			return settle(guard, false, source, target, marked)
				.thenApply((done) -> new Result(marked.size(), changed, null));
		});
	}

	/** Stages the copies, and returns for each whether its key could be marked. */
	private static CompletableFuture<List<Boolean>> mark(Guard guard, PoolNode source, PoolNode target,
			List<Staging> copies, List<Marking> markings) {
		if (markings.isEmpty()) {
			return CompletableFuture.completedFuture(List.of());
		}
		return target.send(new Stage(guard, copies), null)
			.thenCompose((staged) -> source.send(new Mark(guard, markings), null));
	}

	/**
	 * Promotes the copies of marked keys and then removes the marks.
	 * @param settling whether the migration is being reversed
	 */
	public static CompletableFuture<Boolean> settle(Guard guard, boolean settling, PoolNode source, PoolNode target,
			List<KeyMove> marked) {
		if (marked.isEmpty()) {
			return CompletableFuture.completedFuture(true);
		}
		return target.send(new Promote(guard, settling, marked), null)
			.thenCompose((promoted) -> source.send(new Unmark(guard, settling, marked), null));
	}

	/**
	 * Result of moving keys.
	 *
	 * @param moved the number of keys that have moved
	 * @param changed the keys that changed in the meantime and stay
	 * @param reason why the new node rejects a key, or {@code null} if it rejects none
	 */
	public record Result(int moved, List<byte[]> changed, @Nullable String reason) {

		static final Result NOTHING = new Result(0, List.of(), null);

		static Result refused(Throwable failure) {
			return new Result(0, List.of(), failure.getMessage());
		}

		Result plus(Result other) {
			return new Result(this.moved + other.moved,
					Stream.concat(this.changed.stream(), other.changed.stream()).toList(),
					(this.reason != null) ? this.reason : other.reason);
		}

	}

}
