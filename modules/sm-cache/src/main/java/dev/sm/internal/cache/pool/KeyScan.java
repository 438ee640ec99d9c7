package dev.sm.internal.cache.pool;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

import dev.sm.internal.cache.Glob;
import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.command.SingleKeyRequest;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.replication.Replicas;
import dev.sm.internal.cache.topology.KeyEncoder;
import dev.sm.internal.cache.topology.NestedPools;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.storage.ByteArrays;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.Fence;
import dev.sm.storage.KeyMove;
import dev.sm.storage.KeyspacePage;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.ScanPage;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.util.Assert;

/**
 * Scans the keys of a pool for the application, one page of one node at a time, on the
 * caller's thread. It skips keys that are on the wrong node, because a read would not
 * find them. A key may appear more than once.
 * <p>
 * During a migration, the scan visits the nodes once for each {@link Pass}. If the
 * topology changes, it starts again from the beginning. Not thread-safe.
 */
public final class KeyScan {

	/** The approximate number of keys that a node scans for one page. */
	private static final int PAGE_SIZE = 1_000;

	private final Pool pool;

	private final @Nullable Fence fence;

	private final Selection selection;

	private final List<Leg> legs = new ArrayList<>();

	private Topology topology;

	private int leg;

	private int skipped;

	private String cursor = ScanPage.START;

	private KeyScan(Pool pool, @Nullable Fence fence, Selection selection) {
		this.pool = pool;
		this.fence = fence;
		this.selection = selection;
		this.topology = pool.topology();
		restart();
	}

	/** Returns the keys that start with a prefix and are text. */
	public static Stream<String> stream(Pool pool, RequestFactory requests, String prefix) {
		Assert.notNull(prefix, "'prefix' must not be null");
		Selection selection = new Selection(requests.stored(prefix), (key) -> true, false);
		return new KeyScan(pool, requests.fence(), selection).keys().map(KeyEncoder::text).filter(Objects::nonNull);
	}

	/** Starts a scan of the keys that match a {@link Glob}. */
	public static KeyScan matching(Pool pool, byte[] pattern) {
		return new KeyScan(pool, null, Selection.of(pool, pattern, false));
	}

	/** Starts a scan of the keys that match a {@link Glob} and may be loading. */
	public static KeyScan loading(Pool pool, byte[] pattern) {
		return new KeyScan(pool, null, Selection.of(pool, pattern, true));
	}

	private void restart() {
		this.legs.clear();
		for (Pass pass : this.topology.isMigrating() ? List.of(Pass.values()) : List.of(Pass.OLD_PLACES)) {
			if (pass == Pass.OPPOSITE_MARKS && !this.pool.dispatcher().isSettling(this.topology.migrationId())) {
				continue;
			}
			List<PoolNode> nodes = pass.onNewNodes() ? this.topology.nodesWithKeys() : this.topology.owners();
			nodes.stream()
				.sorted(Comparator.comparing(PoolNode::id))
				.forEach((node) -> this.legs.add(new Leg(node, pass)));
		}
		this.leg = 0;
		this.skipped = 0;
		this.cursor = ScanPage.START;
	}

	/** Returns the remaining keys, and reads a page only when the stream needs it. */
	public Stream<byte[]> keys() {
		return Stream
			.<@Nullable List<byte[]>>iterate(List.of(), Objects::nonNull, (last) -> isDone() ? null : read(PAGE_SIZE))
			.flatMap((page) -> Objects.requireNonNull(page).stream())
			.onClose(this.legs::clear);
	}

	/**
	 * Reads the largest page like {@link #read}, but skips each node that does not
	 * answer.
	 * @param unavailable the nodes to skip, to which such a node is added with its
	 * failure
	 */
	public List<byte[]> readAvailable(Map<PoolNode, DataAccessException> unavailable) {
		PoolNode node = this.legs.get(this.leg).node();
		if (!unavailable.containsKey(node)) {
			try {
				return readOrThrow(NodeCommand.Scan.MAX_COUNT);
			}
			catch (DataAccessResourceFailureException | QueryTimeoutException ex) {
				unavailable.put(node, ex);
			}
		}
		skipNode();
		return List.of();
	}

	public boolean isDone() {
		return this.leg >= this.legs.size();
	}

	/** Returns the position from which another scan can resume this one. */
	public Position position() {
		return new Position(Objects.hash(this.topology.migrationId(), this.legs.size(), this.topology.weights()),
				this.leg, this.cursor);
	}

	/**
	 * Resumes where another scan of a sharded pool has stopped, possibly in another
	 * instance. The caller must check that both have the same
	 * {@link Position#topology()}.
	 */
	public void seek(int leg, String cursor) {
		if (leg < this.legs.size()) {
			this.leg = leg;
			this.cursor = cursor;
		}
	}

	/**
	 * Reads the next page, which may be empty, of a scan that is not done.
	 * @param count the approximate number of keys that the node scans
	 */
	public List<byte[]> read(int count) {
		try {
			return readOrThrow(count);
		}
		catch (DataAccessResourceFailureException | QueryTimeoutException ex) {
			skipNodeOrThrow(ex);
			return List.of();
		}
	}

	private List<byte[]> readOrThrow(int count) {
		Leg current = this.legs.get(this.leg);
		ScanPage page = readPage(current, count);
		List<byte[]> own = withoutNestedPools(page.keys(), current.node());
		Topology now = this.pool.topology();
		if (now != this.topology) {
			this.topology = now;
			restart();
			return List.of();
		}
		List<byte[]> keys = own.stream()
			.map((found) -> applicationKey(found, current))
			.filter(Objects::nonNull)
			.filter(this.selection.filter())
			.toList();
		if (!page.more()) {
			this.leg++;
		}
		this.cursor = page.more() ? page.cursor() : ScanPage.START;
		return keys;
	}

	/**
	 * Skips a failed node if the pool is replicated and the other nodes together have
	 * every key. Otherwise it throws the failure.
	 */
	private void skipNodeOrThrow(DataAccessException failure) {
		Replicas replicas = this.pool.dispatcher().replicas();
		if (replicas == null || this.legs.size() - this.skipped <= replicas.missesNeeded()) {
			throw failure;
		}
		skipNode();
	}

	private void skipNode() {
		this.skipped++;
		this.leg++;
		this.cursor = ScanPage.START;
	}

	private ScanPage readPage(Leg current, int count) {
		byte[] prefix = this.selection.prefix();
		if (!current.pass().findsMarks()) {
			byte[] start = this.selection.leases() ? ByteArrays.concat(Utf8.bytes(ReservedKeys.LEASE), prefix) : prefix;
			return send(current.node(), new NodeCommand.Scan(this.cursor, start, count));
		}
		KeyspacePage page = send(current.node(),
				new MigrationCommand.ScanKeys(PoolNames.onNodes(this.pool.settings()), this.cursor, prefix, count));
		return new ScanPage(page.cursor(), page.moved().stream().map(KeyMove::key).toList());
	}

	private List<byte[]> withoutNestedPools(List<byte[]> keys, PoolNode node) {
		byte[] prefix = this.pool.settings().placement().keyPrefix().getBytes(StandardCharsets.UTF_8);
		try {
			return keys.isEmpty() ? keys
					: new NestedPools(send(node, new MigrationCommand.ListRecords()), prefix).without(keys);
		}
		catch (DataAccessException ex) {
			if (ex.getCause() instanceof NodeCommandException) {
				// The node cannot keep records, as is the case for a Redis Cluster. So no
				// nested pools are known.
				return keys;
			}
			throw ex;
		}
	}

	/**
	 * Returns the application's key for a stored one, or {@code null} if it is on the
	 * wrong node or not of the kind that this scan looks for.
	 */
	private byte @Nullable [] applicationKey(byte[] found, Leg current) {
		byte[] routingKey = ReservedKeys.subject(found);
		boolean lease = routingKey.length != found.length;
		PoolNode owner = this.topology.owner(routingKey);
		PoolNode place = current.pass().onNewNodes() ? this.topology.destination(routingKey, owner) : owner;
		boolean belongs = place == current.node() || this.pool.dispatcher().replicas() != null;
		return (belongs && lease == this.selection.leases()) ? this.pool.keys().decode(routingKey) : null;
	}

	private <R> R send(PoolNode node, NodeCommand<R> command) {
		return this.pool.dispatcher()
			.await(SingleKeyRequest.to(PoolOperation.SCAN, node, command, this.fence, (found) -> found));
	}

	/**
	 * The position at which a scan can be resumed.
	 *
	 * @param topology the hash of the topology for which the rest is valid
	 * @param leg the number of the node and the pass, from 0
	 * @param cursor the node's own cursor
	 */
	public record Position(int topology, int leg, String cursor) {

	}

	/**
	 * One pass over all nodes. A moving key is first a value on its old node, then a mark
	 * there, and the mark is removed only after the value is visible on the new node. The
	 * passes have the same order, so at least one of them finds the key. Marks need a
	 * pass of their own, because Redis returns keys and marks in any order. Right after
	 * an abort, the key can begin as a mark of its unfinished move in the opposite
	 * direction.
	 */
	private enum Pass {

		OPPOSITE_MARKS, OLD_PLACES, MARKS, NEW_PLACES;

		boolean findsMarks() {
			return this == OPPOSITE_MARKS || this == MARKS;
		}

		boolean onNewNodes() {
			return this == OPPOSITE_MARKS || this == NEW_PLACES;
		}

	}

	/** The part of a scan that reads one node in one pass. */
	private record Leg(PoolNode node, Pass pass) {

	}

	/**
	 * The keys to find.
	 *
	 * @param prefix their start, as nodes store it
	 * @param leases whether to find the keys with a lease, instead of those with a value
	 */
	private record Selection(byte[] prefix, Predicate<byte[]> filter, boolean leases) {

		/**
		 * Selects the keys that match a pattern. It bypasses {@link KeyEncoder}, so that
		 * a pattern that begins like a forbidden key finds nothing instead of failing.
		 */
		static Selection of(Pool pool, byte[] pattern, boolean leases) {
			Glob glob = new Glob(pattern);
			byte[] prefix = ByteArrays.concat(Utf8.bytes(pool.settings().placement().keyPrefix()), glob.prefix());
			return new Selection(prefix, glob::matches, leases);
		}

	}

}
