package dev.sm.internal.storage.jdbc;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

import dev.sm.internal.storage.ByteArrays;
import dev.sm.internal.storage.KeyCursors;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.Fence;
import dev.sm.storage.FencePage;
import dev.sm.storage.KeyMove;
import dev.sm.storage.KeyspacePage;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.ScanPage;

/**
 * Reads a node's tables page by page, in the order of their keys. A cursor consists of a
 * letter for the table and the last key, so a scan continues at the same place even if
 * rows were added or removed.
 */
final class TableScans {

	private static final char KEYS = 'k';

	private static final char LEASES = 'l';

	private static final char MARKS = 'm';

	private static final char COPIES = 's';

	private static final char FENCES = 'f';

	private static final int FENCE_PAGE = 1000;

	private static final byte[] START = {};

	private static final String PAGE_OF_MARKS = "select entry_key, token from sm_moved where entry_key > ? order by entry_key limit %s";

	private static final String PAGE_OF_COPIES = "select token from sm_staged where token > ? order by token limit %s";

	private static final String PAGE_OF_FENCES = "select scope, epoch from sm_fence where scope > ? order by scope limit %s";

	private static final String ALL_RECORDS = "select pool, record from sm_record";

	private final JdbcSession session;

	private final String node;

	TableScans(JdbcSession session, String node) {
		this.session = session;
		this.node = node;
	}

	ScanPage scan(NodeCommand.Scan scan) throws SQLException {
		boolean first = ScanPage.START.equals(scan.cursor());
		byte[] from = first ? scan.prefix() : KeyCursors.lastKey(this.node, scan.cursor(), KEYS);
		List<byte[]> keys = new Entries(this.session, this.node).page(from, first, scan.prefix(), scan.count());
		return new ScanPage(nextCursor(KEYS, keys, scan.count(), ScanPage.END), visible(keys, scan.prefix()));
	}

	private static List<byte[]> visible(List<byte[]> keys, byte[] prefix) {
		return keys.stream().filter((key) -> ReservedKeys.isVisible(key, prefix)).toList();
	}

	/**
	 * Scans the keys with their leases first, then the marks, then the staged copies, so
	 * that a key that moves in the meantime is found in one of them.
	 */
	KeyspacePage scanKeys(MigrationCommand.ScanKeys scan) throws SQLException {
		String cursor = scan.cursor();
		return switch (cursor.isEmpty() ? KEYS : cursor.charAt(0)) {
			case LEASES -> keys(scan, LEASES, ReservedKeys.LEASE, KeyCursors.after(MARKS, START));
			case MARKS -> marks(scan, KeyCursors.lastKey(this.node, cursor, MARKS));
			case COPIES -> copies(scan, KeyCursors.lastKey(this.node, cursor, COPIES));
			default -> keys(scan, KEYS, "", KeyCursors.after(LEASES, START));
		};
	}

	private KeyspacePage keys(MigrationCommand.ScanKeys scan, char table, String kind, String end) throws SQLException {
		byte[] prefix = ByteArrays.concat(Utf8.bytes(kind), scan.prefix());
		byte[] after = scan.cursor().isEmpty() ? START : KeyCursors.lastKey(this.node, scan.cursor(), table);
		boolean first = after.length == 0;
		List<byte[]> keys = new Entries(this.session, this.node).page(first ? prefix : after, first, prefix,
				scan.count());
		return new KeyspacePage(nextCursor(table, keys, scan.count(), end), visible(keys, prefix), List.of(),
				List.of());
	}

	private KeyspacePage marks(MigrationCommand.ScanKeys scan, byte[] after) throws SQLException {
		List<KeyMove> marks = this.session.query(PAGE_OF_MARKS.formatted(scan.count()),
				(row) -> new KeyMove(row.getBytes(1), Utf8.text(row.getBytes(2))), after);
		String next = nextCursor(MARKS, marks.stream().map(KeyMove::key).toList(), scan.count(),
				KeyCursors.after(COPIES, START));
		return new KeyspacePage(next, List.of(),
				marks.stream()
					.filter((mark) -> mark.token().startsWith(scan.pool() + ":"))
					.filter((mark) -> ByteArrays.startsWith(ReservedKeys.subject(mark.key()), scan.prefix()))
					.toList(),
				List.of());
	}

	private KeyspacePage copies(MigrationCommand.ScanKeys scan, byte[] after) throws SQLException {
		List<byte[]> tokens = this.session.query(PAGE_OF_COPIES.formatted(scan.count()), (row) -> row.getBytes(1),
				after);
		return new KeyspacePage(nextCursor(COPIES, tokens, scan.count(), ScanPage.END), List.of(), List.of(),
				tokens.stream().map(Utf8::text).filter((token) -> token.startsWith(scan.pool() + ":")).toList());
	}

	Map<String, NodeRecord> records() throws SQLException {
		return this.session
			.query(ALL_RECORDS,
					(row) -> Map.entry(Utf8.text(row.getBytes(1)), NodeRecord.parse(Utf8.text(row.getBytes(2)))))
			.stream()
			.collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
	}

	FencePage fences(String cursor) throws SQLException {
		byte[] after = ScanPage.START.equals(cursor) ? START : KeyCursors.lastKey(this.node, cursor, FENCES);
		List<Fence> fences = this.session.query(PAGE_OF_FENCES.formatted(FENCE_PAGE),
				(row) -> new Fence(Utf8.text(row.getBytes(1)), row.getLong(2)), after);
		List<byte[]> scopes = fences.stream().map((fence) -> Utf8.bytes(fence.scope())).toList();
		return new FencePage(nextCursor(FENCES, scopes, FENCE_PAGE, ScanPage.END), fences);
	}

	private static String nextCursor(char table, List<byte[]> keys, int count, String end) {
		return (keys.size() < count) ? end : KeyCursors.after(table, keys.get(keys.size() - 1));
	}

}
