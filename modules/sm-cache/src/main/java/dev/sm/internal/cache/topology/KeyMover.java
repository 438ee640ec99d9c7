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
 * Moves keys from one node to another without blocking readers or writers. Thread-safe.
 * Several movers may even move the same key concurrently.
 * <p>
 * A move has five steps. <em>Peek</em> reads the value on the old node. <em>Stage</em>
 * stores an invisible copy on the new node, under a unique token. <em>Mark</em> replaces
 * the value on the old node with a mark that contains the token, unless the value has
 * changed. <em>Promote</em> makes the copy visible, and <em>unmark</em> removes the mark.
 * <p>
 * Guarantee C2: writing the mark is the commit point of a move. Until then, the copy is
 * invisible, so a copy that arrives late cannot restore a deleted key. Afterwards, any
 * request or mover that finds the mark promotes the copy, so a crash loses no data.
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
	 * Moves the given keys. A key that is written during the move stays on its old node.
	 * @return a future for the result, which fails if a node is in another phase of the
	 * migration or does not respond
	 */
	public CompletableFuture<Result> move(long migrationId, PoolNode source, PoolNode target, List<byte[]> keys) {
		Guard guard = new Guard(this.pool, migrationId);
		return source.send(new Peek(guard, keys), null).thenCompose((peeked) -> {
			source.bulkhead().onResponseAsOldNode();
			return move(guard, source, target, keys, peeked);
		}).exceptionallyCompose((failure) -> {
			Throwable cause = Futures.unwrap(failure);
			if (!(cause instanceof NodeCommandException)) {
				return CompletableFuture.failedFuture(cause);
			}
			return (keys.size() > 1) ? moveOneByOne(migrationId, source, target, keys, 0, Result.NOTHING)
					: CompletableFuture.completedFuture(Result.rejected(cause));
		});
	}

	/**
	 * Moves the keys of a rejected batch one at a time, so that a single value that
	 * cannot be moved does not block the other keys.
	 */
	private CompletableFuture<Result> moveOneByOne(long migrationId, PoolNode source, PoolNode target,
			List<byte[]> keys, int index, Result before) {
		if (index == keys.size()) {
			return CompletableFuture.completedFuture(before);
		}
		return move(migrationId, source, target, List.of(keys.get(index)))
			.thenCompose((result) -> moveOneByOne(migrationId, source, target, keys, index + 1, before.plus(result)));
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
				String newToken = this.pool + ":" + guard.migrationId() + ":" + this.name + ":"
						+ this.counter.incrementAndGet();
				copies.add(new Staging(newToken, copy));
				markings.add(new Marking(keys.get(i), copy, newToken));
			}
			else if (token != null) {
				// The key is already marked, so only the steps "promote" and "unmark"
				// remain.
				marked.add(new KeyMove(keys.get(i), token));
			}
		}
		return stageAndMark(guard, source, target, copies, markings).thenCompose((responses) -> {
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
			return completeMoves(guard, false, source, target, marked)
				.thenApply((done) -> new Result(marked.size(), changed, null));
		});
	}

	/**
	 * Stages the copies on the new node, and then marks their keys on the old node.
	 * Returns, for each key, whether it was marked.
	 */
	private static CompletableFuture<List<Boolean>> stageAndMark(Guard guard, PoolNode source, PoolNode target,
			List<Staging> copies, List<Marking> markings) {
		if (markings.isEmpty()) {
			return CompletableFuture.completedFuture(List.of());
		}
		return target.send(new Stage(guard, copies), null)
			.thenCompose((staged) -> source.send(new Mark(guard, markings), null));
	}

	/**
	 * Promotes the copies of marked keys and then removes the marks.
	 * @param settling whether the migration is being reversed after an abort
	 */
	public static CompletableFuture<Boolean> completeMoves(Guard guard, boolean settling, PoolNode source,
			PoolNode target, List<KeyMove> marked) {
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
	 * @param changed the keys that were written during the move and are still on the old
	 * node
	 * @param reason the error with which a node has rejected a key, or {@code null} if no
	 * key was rejected
	 */
	public record Result(int moved, List<byte[]> changed, @Nullable String reason) {

		static final Result NOTHING = new Result(0, List.of(), null);

		static Result rejected(Throwable failure) {
			return new Result(0, List.of(), failure.getMessage());
		}

		Result plus(Result other) {
			return new Result(this.moved + other.moved,
					Stream.concat(this.changed.stream(), other.changed.stream()).toList(),
					(this.reason != null) ? this.reason : other.reason);
		}

	}

}
