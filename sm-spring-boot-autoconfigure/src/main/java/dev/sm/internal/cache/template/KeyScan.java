package dev.sm.internal.cache.template;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

import dev.sm.internal.cache.Glob;
import dev.sm.internal.cache.KeyText;
import dev.sm.internal.cache.Operation;
import dev.sm.internal.cache.command.Request;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.topology.KeyEncoder;
import dev.sm.internal.cache.topology.NestedPools;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.storage.KeyspacePage;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.ScanPage;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessException;

/**
 * Lazy iterator over the keys of a pool, which reads one page of one node at a time. It
 * returns only keys on the node where they belong, because others could not be read.
 * <p>
 * While keys move, it scans all old nodes first, including marks, and then the new ones.
 * Keys only move in this direction, so each is found on one of the two. If the direction
 * changes in the meantime, the scan restarts. Like streams, it is not thread-safe.
 */
public final class KeyScan implements Iterator<byte[]> {

	/** The approximate number of keys that a node scans for one page. */
	static final int PAGE = 1_000;

	private final Pool pool;

	private final RequestFactory requests;

	private final String prefix;

	private final byte[] stored;

	/** Whether to find the keys that have a lease, instead of those with a value. */
	private final boolean leases;

	private final ArrayDeque<byte[]> page = new ArrayDeque<>();

	private Topology topology;

	private Iterator<NodeScan> scans;

	private @Nullable NodeScan currentScan;

	private String cursor = ScanPage.START;

	private KeyScan(Pool pool, RequestFactory requests, String prefix, byte[] stored, boolean leases) {
		this.leases = leases;
		this.pool = pool;
		this.requests = requests;
		this.prefix = prefix;
		this.stored = stored;
		this.topology = pool.topology();
		this.scans = scans(pool, this.topology);
		this.currentScan = this.scans.hasNext() ? this.scans.next() : null;
	}

	private static Iterator<NodeScan> scans(Pool pool, Topology topology) {
		List<NodeScan> scans = new ArrayList<>();
		boolean replicated = pool.dispatcher().replicas() != null;
		topology.nodes()
			.stream()
			.filter((node) -> topology.weight(node) > 0 && !(replicated && node.bulkhead().open()))
			.forEach((node) -> scans.add(new NodeScan(node, false)));
		if (topology.isMigrating()) {
			topology.nodes().stream().filter(topology::holds).forEach((node) -> scans.add(new NodeScan(node, true)));
		}
		return scans.iterator();
	}

	/** Returns the keys that start with a prefix and are text. */
	static Stream<String> stream(Pool pool, RequestFactory requests, String prefix) {
		if (prefix == null) {
			throw new IllegalArgumentException("'prefix' must not be null");
		}
		return stream(new KeyScan(pool, requests, prefix, requests.stored(prefix), false)).map(KeyEncoder::text)
			.filter(Objects::nonNull);
	}

	/** Returns the keys that match a {@link Glob}. A key may appear more than once. */
	public static Stream<byte[]> matching(Pool pool, byte[] pattern) {
		return matching(pool, pattern, false);
	}

	/** Returns the keys that match a {@link Glob} and may have a load under way. */
	public static Stream<byte[]> loading(Pool pool, byte[] pattern) {
		return matching(pool, pattern, true);
	}

	private static Stream<byte[]> matching(Pool pool, byte[] pattern, boolean leases) {
		Glob glob = new Glob(pattern);
		return stream(
				new KeyScan(pool, pool.requests(), KeyText.of(pattern), pool.keys().encode(glob.prefix()), leases))
			.filter(glob::matches);
	}

	private static Stream<byte[]> stream(KeyScan scan) {
		return StreamSupport
			.stream(Spliterators.spliteratorUnknownSize(scan, Spliterator.ORDERED | Spliterator.NONNULL), false)
			.onClose(scan::close);
	}

	@Override
	public boolean hasNext() {
		while (this.page.isEmpty() && this.currentScan != null) {
			read(this.currentScan);
		}
		return !this.page.isEmpty();
	}

	@Override
	public byte[] next() {
		if (!hasNext()) {
			throw new NoSuchElementException();
		}
		return this.page.remove();
	}

	private void read(NodeScan current) {
		KeyspacePage response = (this.leases || (this.topology.isMigrating() && !current.target()))
				? pageWithMarks(current.node()) : page(current.node());
		Topology now = this.pool.topology();
		if (now != this.topology) {
			this.topology = now;
			this.scans = scans(this.pool, now);
			this.currentScan = this.scans.hasNext() ? this.scans.next() : null;
			this.cursor = ScanPage.START;
			return;
		}
		own(response.keys(), current.node()).forEach((key) -> add(key, current));
		response.moved().forEach((mark) -> add(mark.key(), current));
		this.cursor = response.cursor();
		if (!response.more()) {
			this.currentScan = this.scans.hasNext() ? this.scans.next() : null;
			this.cursor = ScanPage.START;
		}
	}

	private List<byte[]> own(List<byte[]> keys, PoolNode node) {
		byte[] prefix = this.pool.settings().keyPrefix().getBytes(StandardCharsets.UTF_8);
		try {
			return keys.isEmpty() ? keys
					: new NestedPools(send(node, new MigrationCommand.ListRecords()), prefix).without(keys);
		}
		catch (DataAccessException ex) {
			if (ex.getCause() instanceof NodeCommandException) {
				// it cannot have records, as a Redis Cluster
				return keys;
			}
			throw ex;
		}
	}

	private void add(byte[] found, NodeScan current) {
		byte[] placed = ReservedKeys.subject(found);
		boolean lease = placed.length != found.length;
		byte[] key = (lease == this.leases) ? this.pool.keys().decode(placed) : null;
		PoolNode owner = this.topology.owner(placed);
		PoolNode place = current.target() ? this.topology.destination(placed, owner) : owner;
		if (key != null && (place == current.node() || this.pool.dispatcher().replicas() != null)) {
			this.page.add(key);
		}
	}

	private KeyspacePage pageWithMarks(PoolNode node) {
		return send(node,
				new MigrationCommand.ScanKeys(PoolNames.onNodes(this.pool.settings()), this.cursor, this.stored, PAGE));
	}

	private KeyspacePage page(PoolNode node) {
		ScanPage page = send(node, new NodeCommand.Scan(this.cursor, this.stored, PAGE));
		return new KeyspacePage(page.cursor(), page.keys(), List.of(), List.of());
	}

	private <R> R send(PoolNode node, NodeCommand<R> command) {
		return this.pool.dispatcher()
			.await(Request.to(Operation.SCAN, this.prefix, node, command, this.requests.fence(), (found) -> found));
	}

	private void close() {
		this.currentScan = null;
		this.page.clear();
	}

	/**
	 * Scan of one node.
	 *
	 * @param target whether the node is scanned as the new place of keys
	 */
	private record NodeScan(PoolNode node, boolean target) {

	}

}
