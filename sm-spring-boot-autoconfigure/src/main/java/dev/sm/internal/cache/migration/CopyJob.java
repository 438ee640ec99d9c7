package dev.sm.internal.cache.migration;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.KeyMover;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.KeyMove;
import dev.sm.storage.ReservedKeys;
import org.jspecify.annotations.Nullable;

/**
 * Job that copies all keys of a migration. It scans all old nodes repeatedly, until two
 * scans in a row have found nothing. (One scan is not enough, because another instance
 * may mark a key that it has passed. But no key is created on an old node any more, so a
 * key that the second scan does not find does not exist.) Runs on a single thread.
 */
final class CopyJob {

	private static final int LANES = 2;

	/**
	 * How much longer each retry of a busy key waits than the one before. Every try
	 * leaves a copy on the new node until the migration ends, so the tries must slow
	 * down.
	 */
	private static final long RETRY_STEP_NANOS = 10_000;

	private final long migrationId;

	private final Topology topology;

	private final MigrationSupport support;

	private final Consumer<Progress> progress;

	private final CopyRateLimiter rateLimiter;

	private long counted;

	private long moved;

	private long found;

	private @Nullable String problem;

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
		return sources(this::count).thenCompose((counted) -> {
			report(false);
			return pass(0);
		});
	}

	private CompletableFuture<Void> pass(int clean) {
		if (this.stopped) {
			return CompletableFuture.failedFuture(new IllegalStateException("stopped"));
		}
		this.found = 0;
		this.problem = null;
		return sources(this::copy).thenCompose((done) -> {
			this.counted = this.moved + ((this.problem != null) ? Math.max(this.found, 1) : 0);
			boolean nothing = this.found == 0 && this.problem == null;
			report(nothing && clean == 1);
			if (nothing && clean == 1) {
				return CompletableFuture.completedFuture(null);
			}
			return this.support.later()
				.pause(nothing ? 0 : 1_000_000L)
				.thenCompose((paused) -> pass(nothing ? clean + 1 : 0));
		});
	}

	private CompletableFuture<Void> sources(Function<PoolNode, CompletableFuture<Void>> scan) {
		List<PoolNode> sources = this.topology.nodes()
			.stream()
			.filter((node) -> this.topology.weight(node) > 0)
			.toList();
		return Futures.each(sources, scan::apply);
	}

	private CompletableFuture<Void> count(PoolNode source) {
		return this.support.scan().of(source, (page) -> this.support.onLoop(() -> {
			this.counted += page.keys().stream().filter((key) -> target(source, key) != null).count();
			return CompletableFuture.completedFuture(null);
		}));
	}

	private CompletableFuture<Void> copy(PoolNode source) {
		List<byte[]> changed = new ArrayList<>();
		return this.support.scan().of(source, (page) -> this.support.onLoop(() -> {
			List<byte[]> keys = Stream.concat(page.keys().stream(), page.moved().stream().map(KeyMove::key))
				.filter((key) -> target(source, key) != null)
				.toList();
			this.found += keys.size();
			return move(source, keys, changed);
		})).thenCompose((scanned) -> retry(source, changed, 0));
	}

	/** Moves keys that changed while they were copied, without a scan to find them. */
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
			.computeIfAbsent(Objects.requireNonNull(target(source, key)), (node) -> new ArrayDeque<>())
			.add(key));
		List<CompletableFuture<?>> all = new ArrayList<>();
		byTarget.forEach((target, itsKeys) -> {
			for (int lane = 0; lane < LANES; lane++) {
				all.add(moveInBatches(source, target, itsKeys, changed));
			}
		});
		return Futures.all(all);
	}

	private @Nullable PoolNode target(PoolNode source, byte[] key) {
		byte[] placed = ReservedKeys.subject(key);
		return (this.topology.owner(placed) == source) ? this.topology.destination(placed, source) : null;
	}

	private void report(boolean clean) {
		this.progress.accept(new Progress(this.migrationId, this.moved,
				clean ? 0L : Math.max(this.counted - this.moved, 0), clean, this.problem));
	}

	/** Moves one batch after the other, from a queue that all lanes share. */
	private CompletableFuture<?> moveInBatches(PoolNode source, PoolNode target, Queue<byte[]> keys,
			List<byte[]> changed) {
		if (keys.isEmpty() || this.stopped) {
			return CompletableFuture.completedFuture(null);
		}
		List<byte[]> batch = new ArrayList<>();
		while (!keys.isEmpty() && batch.size() < this.rateLimiter.batch()) {
			batch.add(keys.remove());
		}
		long delay = this.rateLimiter.delay(batch.size(), this.support.clock().getAsLong());
		return this.support.later().pauseIfPositive(delay).thenCompose((paused) -> {
			long started = this.support.clock().getAsLong();
			return this.support.mover()
				.move(this.migrationId, source, target, batch)
				.thenCompose((result) -> this.support.onLoop(() -> {
					onBatchDone(result, started);
					changed.addAll(result.changed());
					return moveInBatches(source, target, keys, changed);
				}));
		});
	}

	private void onBatchDone(KeyMover.Result result, long started) {
		long now = this.support.clock().getAsLong();
		this.rateLimiter.onBatchDone(now - started, now);
		this.moved += result.moved();
		if (result.reason() != null) {
			this.problem = result.reason();
		}
		report(false);
	}

}
