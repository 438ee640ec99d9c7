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
 * Reads everything that a node holds for a pool, page by page: keys, marks and staged
 * copies. The jobs of a migration use it. It has no state, so scans can run concurrently.
 */
final class KeyspaceScan {

	private static final int PAGE_SIZE = 1000;

	private static final int PACED_PAGE_SIZE = 100;

	/** How many keys a node can scan in the time that it needs to move one. */
	private static final long SCANNED_KEYS_PER_MOVE = 64;

	/** The encoded name of the pool. */
	private final String pool;

	private final byte[] prefix;

	/** The approximate number of keys per page. */
	private final int pageSize;

	/** The delay after a page, in nanoseconds. */
	private final long pageDelayNanos;

	private final Scheduler later;

	KeyspaceScan(String pool, byte[] prefix, int pageSize, long pageDelayNanos, Scheduler later) {
		this.pool = pool;
		this.prefix = prefix;
		this.pageSize = pageSize;
		this.pageDelayNanos = pageDelayNanos;
		this.later = later;
	}

	/**
	 * Creates a scan. If the rate of moves is limited, the scan pauses between small
	 * pages. At full speed, it would cause the very load that the limit is to prevent.
	 * @param rate the maximum number of keys to move per second, or {@code null}
	 */
	static KeyspaceScan of(String pool, byte[] prefix, @Nullable Integer rate, Scheduler later) {
		return (rate == null) ? new KeyspaceScan(pool, prefix, PAGE_SIZE, 0, later) : new KeyspaceScan(pool, prefix,
				PACED_PAGE_SIZE, PACED_PAGE_SIZE * 1_000_000_000L / (SCANNED_KEYS_PER_MOVE * rate), later);
	}

	/**
	 * Scans a node.
	 * @param each handles a page; the next one is read when its future completes
	 * @return a future that completes after the last page
	 */
	CompletableFuture<Void> forEachPage(PoolNode node, Function<KeyspacePage, CompletableFuture<?>> each) {
		return scanFrom(node, ScanPage.START, each);
	}

	private CompletableFuture<Void> scanFrom(PoolNode node, String cursor,
			Function<KeyspacePage, CompletableFuture<?>> each) {
		return node.send(new MigrationCommand.ScanKeys(this.pool, cursor, this.prefix, this.pageSize), null)
			.thenCompose((page) -> withoutNestedPools(node, page))
			.thenCompose((page) -> each.apply(page)
				.thenCompose((done) -> page.more()
						? this.later.pauseIfPositive(this.pageDelayNanos)
							.thenCompose((paused) -> scanFrom(node, page.cursor(), each))
						: CompletableFuture.completedFuture(null)));
	}

	private CompletableFuture<KeyspacePage> withoutNestedPools(PoolNode node, KeyspacePage page) {
		return page.keys().isEmpty() ? CompletableFuture.completedFuture(page)
				: node.send(new MigrationCommand.ListRecords(), null)
					.thenApply((records) -> new KeyspacePage(page.cursor(),
							new NestedPools(records, this.prefix).without(page.keys()), page.moved(), page.staged()));
	}

}
