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
 * Moves keys from one node to another without blocking readers or writers. Thread-safe;
 * several movers may even move the same key at once.
 * <p>
 * A move has five steps. <em>Peek</em> reads the value on the old node. <em>Stage</em>
 * stores an invisible copy on the new node, under a token that is never used again.
 * <em>Mark</em> replaces the old value by that token, unless the value has changed.
 * <em>Promote</em> makes the copy visible, and <em>unmark</em> removes the mark.
 * <p>
 * The mark is the moment at which the key moves. Before it, nobody can see the copy, so a
 * copy that arrives late cannot bring back a deleted key. After it, any request or mover
 * that finds the mark promotes the copy, so a crash loses nothing.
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
	 * Moves keys. A key that is written in the meantime stays where it is.
	 * @return the result; the future fails if a node is in another phase or does not
	 * respond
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
					: CompletableFuture.completedFuture(Result.refused(cause));
		});
	}

	/**
	 * Moves the keys of a rejected batch separately, so that one value that cannot be
	 * moved does not hold back the others.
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
				// The key is already marked, so only the last two steps remain.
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

	/** Stages the copies, and returns for each whether its key could be marked. */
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
	 * @param settling whether the migration is being reversed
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
