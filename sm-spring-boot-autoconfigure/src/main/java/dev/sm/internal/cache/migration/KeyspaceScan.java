package dev.sm.internal.cache.migration;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.node.Scheduler;
import dev.sm.internal.cache.topology.NestedPools;
import dev.sm.storage.KeyspacePage;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.ScanPage;
import org.jspecify.annotations.Nullable;

/**
 * Scan of all keys that a node holds for a pool, page by page.
 *
 * @param pool the encoded name of the pool
 * @param page the approximate number of keys per page
 * @param gap the delay after a page, in nanoseconds
 */
record KeyspaceScan(String pool, byte[] prefix, int page, long gap, Scheduler later) {

	private static final int PAGE = 1000;

	private static final int PACED_PAGE = 100;

	/** The cost of a moved key for a node, relative to that of a scanned one. */
	private static final long SCANNED_KEYS_PER_MOVE = 64;

	/**
	 * Returns a scan that leaves the node time for other commands if the rate of moves is
	 * limited. (A scan of all keys takes as long as some thousand moves, but without a
	 * break.)
	 * @param rate the maximum number of keys to move per second, or {@code null}
	 */
	static KeyspaceScan of(String pool, byte[] prefix, @Nullable Integer rate, Scheduler later) {
		return (rate == null) ? new KeyspaceScan(pool, prefix, PAGE, 0, later) : new KeyspaceScan(pool, prefix,
				PACED_PAGE, PACED_PAGE * 1_000_000_000L / (SCANNED_KEYS_PER_MOVE * rate), later);
	}

	/**
	 * Scans a node.
	 * @param each handles a page; the next one is read when its future completes
	 * @return a future that completes after the last page
	 */
	CompletableFuture<Void> of(PoolNode node, Function<KeyspacePage, CompletableFuture<?>> each) {
		return from(node, ScanPage.START, each);
	}

	private CompletableFuture<Void> from(PoolNode node, String cursor,
			Function<KeyspacePage, CompletableFuture<?>> each) {
		return node.send(new MigrationCommand.ScanKeys(this.pool, cursor, this.prefix, this.page), null)
			.thenCompose((page) -> own(node, page))
			.thenCompose((page) -> each.apply(page)
				.thenCompose((done) -> page.more()
						? this.later.pauseIfPositive(this.gap).thenCompose((paused) -> from(node, page.cursor(), each))
						: CompletableFuture.completedFuture(null)));
	}

	private CompletableFuture<KeyspacePage> own(PoolNode node, KeyspacePage page) {
		return page.keys().isEmpty() ? CompletableFuture.completedFuture(page)
				: node.send(new MigrationCommand.ListRecords(), null)
					.thenApply((records) -> new KeyspacePage(page.cursor(),
							new NestedPools(records, this.prefix).without(page.keys()), page.moved(), page.staged()));
	}

}
