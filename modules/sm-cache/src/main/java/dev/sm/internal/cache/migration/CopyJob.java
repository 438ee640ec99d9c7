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
import dev.sm.internal.cache.topology.Transfer;
import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.KeyMove;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.ReservedKeys;
import org.jspecify.annotations.Nullable;

/**
 * Moves all keys of a migration to their new nodes. The controller runs this job on the
 * event loop.
 * <p>
 * The job scans the old nodes repeatedly, until two consecutive passes have found no key
 * to move. One empty pass is not enough: if another instance replaces a value with a mark
 * (see {@link KeyMover}) during a scan, the scan may miss both the value and the mark.
 * Two passes are enough, because the old nodes no longer create keys that must move.
 */
final class CopyJob {

	/** The maximum number of concurrent batches from one old node to one new node. */
	private static final int PARALLEL_BATCHES = 2;

	/**
	 * The amount by which the delay grows with each retry of a key that was written
	 * during its move. Every attempt copies the value, so the retries must slow down.
	 */
	private static final long RETRY_DELAY_INCREMENT_NANOS = 10_000;

	/**
	 * The initial backoff after a pass in which a node has rejected keys. The cause of a
	 * rejection rarely disappears by itself, so an immediate retry would be useless.
	 */
	private static final Duration INITIAL_BACKOFF = Duration.ofSeconds(1);

	private static final Duration MAX_BACKOFF = Duration.ofSeconds(30);

	private final long migrationId;

	private final Topology topology;

	private final MigrationSupport support;

	private final Consumer<CopyProgress> progress;

	private final CopyRateLimiter rateLimiter;

	/**
	 * The estimated number of keys to move, including the keys that have already moved.
	 */
	private long estimatedTotal;

	private long moved;

	/** The number of keys that the current pass has found and that must move. */
	private long foundInPass;

	/**
	 * The reason why a node has rejected a key, or {@code null}. It is cleared after a
	 * complete pass without rejections.
	 */
	private @Nullable String problem;

	private boolean rejectedInPass;

	/** The number of consecutive passes in which a node has rejected a key. */
	private int rejectedPasses;

	private volatile boolean stopped;

	CopyJob(Topology topology, MigrationSupport support, Consumer<CopyProgress> progress) {
		this.migrationId = topology.migrationId();
		this.topology = topology;
		this.support = support;
		this.progress = progress;
		this.rateLimiter = new CopyRateLimiter(support.rate());
	}

	/** Requests the job to stop. Batches that are in progress may still complete. */
	void stop() {
		this.stopped = true;
	}

	/**
	 * Moves all keys to their new nodes.
	 * @return a future that completes when no key is left to move. It fails if the job is
	 * stopped, if a scan fails, or if a node is in another phase or does not respond
	 */
	CompletableFuture<Void> run() {
		return Futures.each(this.topology.owners(), this::addKeysToEstimate).thenCompose((counted) -> {
			report(false);
			return runPass(0);
		});
	}

	/**
	 * Scans all old nodes and moves the keys that it finds. Then starts the next pass,
	 * unless this was the second consecutive empty pass.
	 */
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
			long delayNanos = emptyPass ? 0 : 1_000_000L;
			if (this.rejectedInPass) {
				delayNanos = ExponentialBackoff.delay(INITIAL_BACKOFF.toNanos(), MAX_BACKOFF.toNanos(),
						this.rejectedPasses++);
			}
			return this.support.later().pause(delayNanos).thenCompose((paused) -> runPass(emptyPasses));
		});
	}

	/** Counts the keys that will leave a node, so that progress can be reported. */
	private CompletableFuture<Void> addKeysToEstimate(PoolNode source) {
		return this.support.scan().forEachPage(source, (page) -> this.support.onLoop(() -> {
			this.estimatedTotal += page.keys().stream().filter((key) -> targetOf(source, key) != null).count();
			return CompletableFuture.completedFuture(null);
		}));
	}

	private CompletableFuture<Void> copy(PoolNode source) {
		List<byte[]> changed = new ArrayList<>();
		return this.support.scan().forEachPage(source, (page) -> this.support.onLoop(() -> {
			// A mark indicates an incomplete move. The instance that began the move may
			// have crashed, so this job completes the move.
			List<byte[]> keys = Stream.concat(page.keys().stream(), page.moved().stream().map(KeyMove::key))
				.filter((key) -> targetOf(source, key) != null)
				.toList();
			this.foundInPass += keys.size();
			return move(source, keys, changed);
		})).thenCompose((scanned) -> retry(source, changed, 0));
	}

	/**
	 * Retries the move of keys that were written while they were being copied. This
	 * avoids another scan of the whole node to find these keys.
	 */
	private CompletableFuture<Void> retry(PoolNode source, List<byte[]> keys, int retries) {
		if (keys.isEmpty()) {
			return CompletableFuture.completedFuture(null);
		}
		List<byte[]> changed = new ArrayList<>();
		return this.support.later()
			.pause(retries * RETRY_DELAY_INCREMENT_NANOS)
			.thenCompose((paused) -> this.support.onLoop(() -> move(source, keys, changed)))
			.thenCompose((done) -> retry(source, changed, retries + 1));
	}

	/**
	 * Moves the given keys. Keys that are written during the move stay on the old node
	 * and are added to {@code changed}.
	 */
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
			Transfer transfer = new Transfer(new Guard(this.support.pool(), this.migrationId), source, target);
			for (int i = 0; i < PARALLEL_BATCHES; i++) {
				all.add(moveInBatches(transfer, itsKeys, changed));
			}
		});
		return Futures.all(all);
	}

	/**
	 * Returns the new node of a key, or {@code null} if the key does not move or does not
	 * belong on the node where it was found.
	 */
	private @Nullable PoolNode targetOf(PoolNode source, byte[] key) {
		byte[] routingKey = ReservedKeys.subject(key);
		return (this.topology.owner(routingKey) == source) ? this.topology.destination(routingKey, source) : null;
	}

	private void report(boolean clean) {
		this.progress.accept(new CopyProgress(this.migrationId, this.moved,
				clean ? 0L : Math.max(this.estimatedTotal - this.moved, 0), clean, this.problem));
	}

	/**
	 * Moves one batch at a time until the queue is empty. Several concurrent calls of
	 * this method take keys from the same queue.
	 */
	private CompletableFuture<?> moveInBatches(Transfer transfer, Queue<byte[]> keys, List<byte[]> changed) {
		if (keys.isEmpty() || this.stopped) {
			return CompletableFuture.completedFuture(null);
		}
		List<byte[]> batch = new ArrayList<>();
		while (!keys.isEmpty() && batch.size() < this.rateLimiter.batchSize()) {
			batch.add(keys.remove());
		}
		long delayNanos = this.rateLimiter.reserveAndGetDelayNanos(batch.size(), this.support.clock().getAsLong());
		return this.support.later().pauseIfPositive(delayNanos).thenCompose((paused) -> {
			long startedAtNanos = this.support.clock().getAsLong();
			return this.support.mover().move(transfer, batch).thenCompose((result) -> this.support.onLoop(() -> {
				onBatchDone(transfer, result, startedAtNanos);
				changed.addAll(result.remaining());
				return moveInBatches(transfer, keys, changed);
			}));
		});
	}

	private void onBatchDone(Transfer transfer, KeyMover.Result result, long startedAtNanos) {
		long nowNanos = this.support.clock().getAsLong();
		this.rateLimiter.onBatchDone(nowNanos - startedAtNanos, nowNanos);
		this.moved += result.moved();
		if (result.reason() != null) {
			// Every change of the problem text is logged. To avoid flooding the log,
			// change the text at most once per pass, and only if the reason differs.
			if (this.problem == null || (!this.rejectedInPass && !this.problem.endsWith(result.reason()))) {
				this.problem = transfer.problem(result.reason());
			}
			this.rejectedInPass = true;
		}
		report(false);
	}

}
