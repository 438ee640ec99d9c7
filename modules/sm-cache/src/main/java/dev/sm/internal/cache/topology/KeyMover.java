package dev.sm.internal.cache.topology;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.node.Scheduler;
import dev.sm.internal.cache.topology.Transfer.Batch;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeUnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * Runs all {@linkplain Transfer moves} of one pool on this instance, and limits what they
 * cost. Callers that need the same key share one move. Small values move in batches that
 * are bounded by bytes, and large values one at a time for each pair of nodes. A value
 * that is too large for the pool's timeout is rejected unread, because reading it would
 * block its node for all other keys. Thread-safe.
 */
public final class KeyMover {

	/** The maximum size of the values that move together. */
	static final int BATCH_BYTES = 1 << 20;

	/**
	 * The size up to which a single key moves without waiting for its turn. Any number of
	 * requests can start such a move at the same time.
	 */
	static final int SMALL_BYTES = 32 << 10;

	/** About the speed at which Redis executes one step for a string or a list. */
	private static final long BYTES_PER_MILLISECOND = 125_000;

	/**
	 * How much larger a value may be on its way back. It may have grown on its new node,
	 * and an abort cannot end without it.
	 */
	private static final int ABORT_FACTOR = 4;

	/** How long a key is rejected after its move has taken too long. */
	static final Duration PAUSE_AFTER_TIMEOUT = Duration.ofSeconds(30);

	private final String name;

	private final Duration timeout;

	private final Scheduler later;

	private final AtomicLong counter = new AtomicLong();

	private final Map<MovingKey, CompletableFuture<Batch>> running = new ConcurrentHashMap<>();

	/** The keys whose move has recently taken too long, with the reason to report. */
	private final Map<MovingKey, String> paused = new ConcurrentHashMap<>();

	/** The keys whose last attempt to move has timed out. */
	private final Set<MovingKey> suspects = ConcurrentHashMap.newKeySet();

	/** Completes when the large values between two nodes have all had their turn. */
	private final Map<List<PoolNode>, CompletableFuture<?>> lastTurns = new HashMap<>();

	private volatile long abortId;

	/**
	 * @param name the unique name of this mover
	 * @param timeout the timeout of the pool's operations
	 */
	public KeyMover(String name, Duration timeout, Scheduler later) {
		this.name = name;
		this.timeout = timeout;
		this.later = later;
	}

	/** Called with the id of a migration that moves keys back. */
	public void onAbort(long migrationId) {
		this.abortId = migrationId;
	}

	/**
	 * Moves the given keys. A key that is written during the move stays on its old node.
	 * @return a future for the result, which fails if a node is in another phase of the
	 * migration or does not respond
	 */
	public CompletableFuture<Result> move(Transfer transfer, List<byte[]> keys) {
		CompletableFuture<Batch> own = new CompletableFuture<>();
		List<byte[]> claimed = new ArrayList<>();
		CompletableFuture<Result> shared = CompletableFuture.completedFuture(Result.NOTHING);
		for (byte[] key : keys) {
			CompletableFuture<Batch> other = this.running.putIfAbsent(new MovingKey(transfer, key), own);
			if (other == null) {
				claimed.add(key);
			}
			else {
				shared = shared.thenCombine(orRejected(other.thenApply((batch) -> Result.shared(batch, key))),
						Result::plus);
			}
		}
		return claimed.isEmpty() ? shared : moveClaimed(transfer, claimed, own).thenCombine(shared, Result::plus);
	}

	private CompletableFuture<Result> moveClaimed(Transfer transfer, List<byte[]> keys, CompletableFuture<Batch> own) {
		Futures.send(() -> (keys.size() == 1) ? moveAlone(transfer, keys) : moveTogether(transfer, keys))
			.whenComplete((batch, failure) -> {
				keys.forEach((key) -> this.running.remove(new MovingKey(transfer, key)));
				if (failure != null) {
					own.completeExceptionally(Futures.unwrap(failure));
				}
				else {
					own.complete(batch);
				}
			});
		return orRejected(own.thenCompose((batch) -> {
			// If not even the first key has moved, halving the batch finds the value that
			// is too large or that a node rejects, so that it does not block the others.
			List<byte[]> rest = batch.skipped();
			int half = (rest.size() == keys.size()) ? rest.size() / 2 : 0;
			Result first = new Result(batch.moved(), batch.changed(), null);
			return move(transfer, rest.subList(0, half)).thenApply(first::plus)
				.thenCompose((second) -> move(transfer, rest.subList(half, rest.size())).thenApply(second::plus));
		}));
	}

	private static CompletableFuture<Result> orRejected(CompletableFuture<Result> move) {
		return move
			.exceptionallyCompose((failure) -> (Futures.unwrap(failure) instanceof NodeCommandException rejection)
					? CompletableFuture.completedFuture(new Result(0, List.of(), rejection.getMessage()))
					: CompletableFuture.failedFuture(failure));
	}

	/** Moves one batch. If a node rejects it, all keys count as skipped. */
	private CompletableFuture<Batch> moveTogether(Transfer transfer, List<byte[]> keys) {
		return moveUpTo(BATCH_BYTES, transfer, keys)
			.exceptionallyCompose((failure) -> (Futures.unwrap(failure) instanceof NodeCommandException)
					? CompletableFuture.completedFuture(new Batch(0, List.of(), keys))
					: CompletableFuture.failedFuture(failure));
	}

	/** Moves one key of any size, or fails. */
	private CompletableFuture<Batch> moveAlone(Transfer transfer, List<byte[]> key) {
		String reason = this.paused.get(new MovingKey(transfer, key.get(0)));
		if (reason != null) {
			return rejected(reason);
		}
		return ifSkipped(moveUpTo(SMALL_BYTES, transfer, key), () -> inTurn(transfer,
				() -> ifSkipped(moveUpTo(BATCH_BYTES, transfer, key), () -> moveHuge(transfer, key))));
	}

	/**
	 * Moves a value that is larger than a batch. A timeout may be the pause of a node. If
	 * both nodes respond again, and the move times out once more, that is blamed on the
	 * value, so that the migration goes on with the other keys.
	 */
	private CompletableFuture<Batch> moveHuge(Transfer transfer, List<byte[]> key) {
		MovingKey moving = new MovingKey(transfer, key.get(0));
		long maxBytes = Math.max(BATCH_BYTES, this.timeout.toMillis() * BYTES_PER_MILLISECOND)
				* ((transfer.guard().migrationId() == this.abortId) ? ABORT_FACTOR : 1);
		// The old node has just responded that the value does not fit into a batch.
		return transfer.target().send(new NodeCommand.Ping(), null).thenCompose((responded) -> {
			CompletableFuture<Boolean> slow = this.later.pause(this.timeout.toNanos() / 2);
			return ifSkipped(moveUpTo(maxBytes, transfer, key),
					() -> rejected(tooLarge("counts as more than " + maxBytes / 1_000_000 + " MB")))
				.exceptionallyCompose((failure) -> onHugeFailed(moving, Futures.unwrap(failure), slow.isDone()));
		}).thenApply((batch) -> {
			this.suspects.remove(moving);
			return batch;
		});
	}

	private CompletableFuture<Batch> onHugeFailed(MovingKey key, Throwable cause, boolean slow) {
		if (!(cause instanceof NodeUnavailableException) || !slow || this.suspects.add(key)) {
			return CompletableFuture.failedFuture(cause);
		}
		String reason = tooLarge("has more than 1 MB, and " + cause.getMessage());
		this.paused.put(key, reason);
		this.later.run(PAUSE_AFTER_TIMEOUT.toNanos(), () -> this.paused.remove(key));
		return rejected(reason);
	}

	private String tooLarge(String evidence) {
		return "a value is too large to move within the pool's timeout of " + this.timeout.toMillis() + "ms (it "
				+ evidence + "). Delete or split it, or raise the pool's 'timeout'";
	}

	private CompletableFuture<Batch> moveUpTo(long maxBytes, Transfer transfer, List<byte[]> keys) {
		Guard guard = transfer.guard();
		return transfer.move(keys, maxBytes, () -> guard.pool() + ":" + guard.migrationId() + ":" + this.name + ":"
				+ this.counter.incrementAndGet());
	}

	/**
	 * Starts a move when the earlier large values between its nodes have moved.
	 * <p>
	 * Guarantee C5: with one queue for the pool, a frozen node would delay all others.
	 */
	private synchronized CompletableFuture<Batch> inTurn(Transfer transfer, Supplier<CompletableFuture<Batch>> move) {
		List<PoolNode> nodes = List.of(transfer.source(), transfer.target());
		CompletableFuture<Batch> moved = this.lastTurns.getOrDefault(nodes, CompletableFuture.completedFuture(true))
			.thenCompose((ended) -> move.get());
		this.lastTurns.put(nodes, moved.handle((batch, failure) -> true));
		return moved;
	}

	private static CompletableFuture<Batch> ifSkipped(CompletableFuture<Batch> move,
			Supplier<CompletableFuture<Batch>> otherwise) {
		return move.thenCompose((batch) -> batch.skipped().isEmpty() ? move : otherwise.get());
	}

	private static CompletableFuture<Batch> rejected(String reason) {
		return CompletableFuture.failedFuture(new NodeCommandException(reason, null));
	}

	private record MovingKey(Guard guard, ByteBuffer key) {

		MovingKey(Transfer transfer, byte[] key) {
			this(transfer.guard(), ByteBuffer.wrap(key));
		}

	}

	/**
	 * Result of moving keys.
	 *
	 * @param moved the number of keys that this call has moved
	 * @param remaining the keys that are still on the old node and can be tried again at
	 * once, for example because they were written during the move
	 * @param reason why a key was rejected, or {@code null} if none was
	 */
	public record Result(int moved, List<byte[]> remaining, @Nullable String reason) {

		static final Result NOTHING = new Result(0, List.of(), null);

		/** Returns the result for a key that was in another caller's batch. */
		static Result shared(Batch batch, byte[] key) {
			boolean remains = Stream.concat(batch.changed().stream(), batch.skipped().stream())
				.anyMatch((other) -> Arrays.equals(other, key));
			return remains ? new Result(0, List.of(key), null) : NOTHING;
		}

		Result plus(Result other) {
			return new Result(this.moved + other.moved,
					Stream.concat(this.remaining.stream(), other.remaining.stream()).toList(),
					(this.reason != null) ? this.reason : other.reason);
		}

	}

}
