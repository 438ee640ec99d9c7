package dev.sm.internal.storage.redis;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.internal.storage.ByteArrays;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.Fence;
import dev.sm.storage.FencePage;
import dev.sm.storage.KeyMove;
import dev.sm.storage.KeyspacePage;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.ScanPage;
import io.lettuce.core.KeyScanCursor;
import io.lettuce.core.KeyValue;
import io.lettuce.core.ScanArgs;

/**
 * Scans everything that a server holds for a pool: keys, leases, marks and staged copies.
 * A page takes one {@code SCAN}, and one {@code MGET} if it has marks.
 * <p>
 * The server may hold millions of other keys, so it must do the filtering. No single
 * pattern matches both the pool's prefix and sm's reserved keys, so a scan makes one pass
 * for each. Its cursor is that of Redis, followed by one digit for the pass, because
 * users of {@code RedisTemplate} need a cursor that is a number.
 */
final class KeyspaceScanner {

	private static final byte[] MOVED = Utf8.bytes(ReservedKeys.MOVED);

	private static final byte[] STAGE = Utf8.bytes(ReservedKeys.STAGE);

	private static final byte[] FENCE = Utf8.bytes(ReservedKeys.FENCE);

	private static final byte[] RESERVED = Utf8.bytes("sm:");

	private static final String KEYS_PASS = "1";

	private static final String RESERVED_PASS = "2";

	private KeyspaceScanner() {
	}

	static CompletionStage<KeyspacePage> page(NodeConnection connection, MigrationCommand.ScanKeys scan) {
		String pass = scan.cursor().endsWith(RESERVED_PASS) ? RESERVED_PASS : KEYS_PASS;
		String cursor = scan.cursor().substring(0, Math.max(0, scan.cursor().length() - 1));
		byte[] prefix = pass.equals(KEYS_PASS) ? scan.prefix() : RESERVED;
		// If the pool has no prefix, the first pass finds the reserved keys too.
		String end = (pass.equals(KEYS_PASS) && prefix.length > 0) ? RESERVED_PASS : ScanPage.END;
		return connection.commands()
			.scan(RedisScan.cursor(cursor), ScanArgs.Builder.limit(scan.count()).match(RedisScan.pattern(prefix)))
			.thenCompose((found) -> page(connection, scan, found, found.isFinished() ? end : found.getCursor() + pass));
	}

	private static CompletionStage<KeyspacePage> page(NodeConnection connection, MigrationCommand.ScanKeys scan,
			KeyScanCursor<byte[]> found, String cursor) {
		byte[] stagedPrefix = Utf8.bytes(ReservedKeys.STAGE + scan.pool() + ":");
		List<byte[]> keys = new ArrayList<>();
		List<byte[]> marks = new ArrayList<>();
		List<String> staged = new ArrayList<>();
		for (byte[] key : found.getKeys()) {
			if (ByteArrays.startsWith(key, MOVED) && belongsToPool(key, MOVED.length, scan.prefix())) {
				marks.add(key);
			}
			else if (ByteArrays.startsWith(key, stagedPrefix)) {
				staged.add(Utf8.text(Arrays.copyOfRange(key, STAGE.length, key.length)));
			}
			else if (isMovable(key) && belongsToPool(key, 0, scan.prefix())) {
				keys.add(key);
			}
		}
		if (marks.isEmpty()) {
			return CompletableFuture.completedFuture(new KeyspacePage(cursor, keys, List.of(), staged));
		}
		return connection.commands()
			.mget(marks.toArray(byte[][]::new))
			.thenApply((tokens) -> new KeyspacePage(cursor, keys, moves(scan.pool(), tokens), staged));
	}

	private static List<KeyMove> moves(String pool, List<KeyValue<byte[], byte[]>> tokens) {
		List<KeyMove> moves = new ArrayList<>(tokens.size());
		for (KeyValue<byte[], byte[]> mark : tokens) {
			String token = mark.hasValue() ? Utf8.text(mark.getValue()) : "";
			if (token.startsWith(pool + ":")) {
				moves.add(new KeyMove(Arrays.copyOfRange(mark.getKey(), MOVED.length, mark.getKey().length), token));
			}
		}
		return moves;
	}

	static CompletionStage<FencePage> fences(NodeConnection connection, String cursor) {
		ScanArgs arguments = ScanArgs.Builder.limit(1000).match(RedisScan.pattern(FENCE));
		return connection.commands().scan(RedisScan.cursor(cursor), arguments).thenCompose((found) -> {
			String next = found.isFinished() ? ScanPage.END : found.getCursor();
			if (found.getKeys().isEmpty()) {
				return CompletableFuture.completedFuture(new FencePage(next, List.of()));
			}
			return connection.commands()
				.mget(found.getKeys().toArray(byte[][]::new))
				.thenApply((epochs) -> new FencePage(next,
						epochs.stream().filter(KeyValue::hasValue).map(KeyspaceScanner::fence).toList()));
		});
	}

	private static Fence fence(KeyValue<byte[], byte[]> entry) {
		String scope = Utf8.text(Arrays.copyOfRange(entry.getKey(), FENCE.length, entry.getKey().length));
		return new Fence(scope, Long.parseLong(Utf8.text(entry.getValue())));
	}

	/**
	 * Whether a key can move to another node. Of sm's reserved keys, only leases do: they
	 * follow the keys that they belong to.
	 */
	@SuppressWarnings("ReferenceEquality")
	private static boolean isMovable(byte[] key) {
		return !ReservedKeys.isReserved(key) || ReservedKeys.subject(key) != key;
	}

	private static boolean belongsToPool(byte[] key, int from, byte[] prefix) {
		byte[] named = (from == 0) ? key : Arrays.copyOfRange(key, from, key.length);
		return ByteArrays.startsWith(ReservedKeys.subject(named), prefix);
	}

}
