package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.KeyMover;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.KeyMove;
import dev.sm.storage.ReservedKeys;
import org.jspecify.annotations.Nullable;

/**
 * Moves all keys of a migration to their new nodes. The controller runs it on the event
 * loop.
 * <p>
 * The job scans the old nodes again and again, until two passes in a row have found
 * nothing to move. One empty pass is not enough: if another instance replaces a value by
 * its mark during a scan, the scan may miss both. Two are enough, because no moving key
 * is created on its old node any more.
 */
final class CopyJob {

	/** How many batches may be in flight from one old node to one new node. */
	private static final int PARALLEL_BATCHES = 2;

	/**
	 * How much longer each retry of a busy key waits than the one before. Every try
	 * leaves a copy on the new node until the migration ends, so the tries must slow
	 * down.
	 */
	private static final long RETRY_STEP_NANOS = 10_000;

	/**
	 * The backoff between passes in which a node has rejected keys. Such a cause rarely
	 * goes away by itself.
	 */
	private static final Duration INITIAL_BACKOFF = Duration.ofSeconds(1);

	private static final Duration MAX_BACKOFF = Duration.ofSeconds(30);

	private final long migrationId;

	private final Topology topology;

	private final MigrationSupport support;

	private final Consumer<Progress> progress;

	private final CopyRateLimiter rateLimiter;

	/** The estimated number of keys to move, including those that have moved. */
	private long estimatedTotal;

	private long moved;

	/** How many keys to move the current pass has found. */
	private long foundInPass;

	/**
	 * Why a node has rejected a key. It is kept until a whole pass has had no rejection.
	 */
	private @Nullable String problem;

	private boolean rejectedInPass;

	/** How many passes in a row have had a rejection. */
	private int rejectedPasses;

	private volatile boolean stopped;

	CopyJob(Topology topology, MigrationSupport support, Consumer<Progress> progress) {
		this.migrationId = topology.migrationId();
		this.topology = topology;
		this.support = support;
		this.progress = progress;
		this.rateLimiter = new CopyRateLimiter(support.rate());
	}

	/** Stops the job soon; steps in progress may still complete. */
	void stop() {
		this.stopped = true;
	}

	/**
	 * Copies all keys.
	 * @return a future that completes when no key is left, and fails if a node rejects a
	 * step or does not respond
	 */
	CompletableFuture<Void> run() {
		return Futures.each(this.topology.owners(), this::count).thenCompose((counted) -> {
			report(false);
			return runPass(0);
		});
	}

	/** Scans all old nodes and moves what it finds, then starts the next pass. */
	private CompletableFuture<Void> runPass(int emptyPassesBefore) {
		if (this.stopped) {
			return CompletableFuture.failedFuture(new IllegalStateException("stopped"));
		}
		this.foundInPass = 0;
		this.rejectedInPass = false;
		return Futures.each(this.topology.owners(), this::copy).thenCompose((done) -> {
			if (!this.rejectedInPass) {
				this.problem = null;
				this.rejectedPasses = 0;
			}
			this.estimatedTotal = this.moved + ((this.problem != null) ? Math.max(this.foundInPass, 1) : 0);
			boolean emptyPass = this.foundInPass == 0 && this.problem == null;
			int emptyPasses = emptyPass ? emptyPassesBefore + 1 : 0;
			boolean clean = emptyPasses == 2;
			report(clean);
			if (clean) {
				return CompletableFuture.completedFuture(null);
			}
			long pauseNanos = emptyPass ? 0 : 1_000_000L;
			if (this.rejectedInPass) {
				pauseNanos = ExponentialBackoff.delay(INITIAL_BACKOFF.toNanos(), MAX_BACKOFF.toNanos(),
						this.rejectedPasses++);
			}
			return this.support.later().pause(pauseNanos).thenCompose((paused) -> runPass(emptyPasses));
		});
	}

	/** Counts the keys that will leave a node, so that progress can be reported. */
	private CompletableFuture<Void> count(PoolNode source) {
		return this.support.scan().forEachPage(source, (page) -> this.support.onLoop(() -> {
			this.estimatedTotal += page.keys().stream().filter((key) -> targetOf(source, key) != null).count();
			return CompletableFuture.completedFuture(null);
		}));
	}

	private CompletableFuture<Void> copy(PoolNode source) {
		List<byte[]> changed = new ArrayList<>();
		return this.support.scan().forEachPage(source, (page) -> this.support.onLoop(() -> {
			// A mark stands for a move that is not complete. Its mover may have crashed,
			// so this job completes it.
			List<byte[]> keys = Stream.concat(page.keys().stream(), page.moved().stream().map(KeyMove::key))
				.filter((key) -> targetOf(source, key) != null)
				.toList();
			this.foundInPass += keys.size();
			return move(source, keys, changed);
		})).thenCompose((scanned) -> retry(source, changed, 0));
	}

	/**
	 * Tries again to move keys that were written while they were being copied. That saves
	 * another scan of the whole node to find them.
	 */
	private CompletableFuture<Void> retry(PoolNode source, List<byte[]> keys, int retries) {
		if (keys.isEmpty()) {
			return CompletableFuture.completedFuture(null);
		}
		List<byte[]> changed = new ArrayList<>();
		return this.support.later()
			.pause(retries * RETRY_STEP_NANOS)
			.thenCompose((paused) -> this.support.onLoop(() -> move(source, keys, changed)))
			.thenCompose((done) -> retry(source, changed, retries + 1));
	}

	/** Moves keys, and adds those that were written meanwhile to {@code changed}. */
	private CompletableFuture<?> move(PoolNode source, List<byte[]> keys, List<byte[]> changed) {
		if (this.stopped) {
			return CompletableFuture.failedFuture(new IllegalStateException("stopped"));
		}
		Map<PoolNode, Queue<byte[]>> byTarget = new LinkedHashMap<>();
		keys.forEach((key) -> byTarget
			.computeIfAbsent(Objects.requireNonNull(targetOf(source, key)), (node) -> new ArrayDeque<>())
			.add(key));
		List<CompletableFuture<?>> all = new ArrayList<>();
		byTarget.forEach((target, itsKeys) -> {
			for (int i = 0; i < PARALLEL_BATCHES; i++) {
				all.add(moveInBatches(source, target, itsKeys, changed));
			}
		});
		return Futures.all(all);
	}

	/**
	 * Returns the new node of a key, or {@code null} if the key stays or does not belong
	 * on the node where it was found.
	 */
	private @Nullable PoolNode targetOf(PoolNode source, byte[] key) {
		byte[] placed = ReservedKeys.subject(key);
		return (this.topology.owner(placed) == source) ? this.topology.destination(placed, source) : null;
	}

	private void report(boolean clean) {
		this.progress.accept(new Progress(this.migrationId, this.moved,
				clean ? 0L : Math.max(this.estimatedTotal - this.moved, 0), clean, this.problem));
	}

	/**
	 * Moves one batch after the other until the queue is empty. Several such chains take
	 * keys from the same queue.
	 */
	private CompletableFuture<?> moveInBatches(PoolNode source, PoolNode target, Queue<byte[]> keys,
			List<byte[]> changed) {
		if (keys.isEmpty() || this.stopped) {
			return CompletableFuture.completedFuture(null);
		}
		List<byte[]> batch = new ArrayList<>();
		while (!keys.isEmpty() && batch.size() < this.rateLimiter.batchSize()) {
			batch.add(keys.remove());
		}
		long delay = this.rateLimiter.reserve(batch.size(), this.support.clock().getAsLong());
		return this.support.later().pauseIfPositive(delay).thenCompose((paused) -> {
			long started = this.support.clock().getAsLong();
			return this.support.mover()
				.move(this.migrationId, source, target, batch)
				.thenCompose((result) -> this.support.onLoop(() -> {
					onBatchDone(source, target, result, started);
					changed.addAll(result.changed());
					return moveInBatches(source, target, keys, changed);
				}));
		});
	}

	private void onBatchDone(PoolNode source, PoolNode target, KeyMover.Result result, long started) {
		long now = this.support.clock().getAsLong();
		this.rateLimiter.onBatchDone(now - started, now);
		this.moved += result.moved();
		if (result.reason() != null) {
			// Each new text is logged, so it changes at most once in a pass, and only for
			// another reason.
			if (this.problem == null || (!this.rejectedInPass && !this.problem.endsWith(result.reason()))) {
				this.problem = "keys cannot move from node '" + source.id() + "' to node '" + target.id() + "': "
						+ result.reason();
			}
			this.rejectedInPass = true;
		}
		report(false);
	}

}
