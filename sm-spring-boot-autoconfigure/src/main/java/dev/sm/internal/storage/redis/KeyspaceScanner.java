package dev.sm.internal.storage.redis;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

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
 * Scanner of everything that a server holds for a pool: one {@code SCAN} per page, and
 * the tokens of the marks in it.
 */
final class KeyspaceScanner {

	private static final byte[] MOVED = StepCodec.bytes(ReservedKeys.MOVED);

	private static final byte[] STAGE = StepCodec.bytes(ReservedKeys.STAGE);

	private static final byte[] FENCE = StepCodec.bytes(ReservedKeys.FENCE);

	private KeyspaceScanner() {
	}

	static CompletionStage<KeyspacePage> page(NodeConnection connection, MigrationCommand.ScanKeys scan) {
		ScanArgs arguments = ScanArgs.Builder.limit(scan.count());
		return connection.commands()
			.scan(RedisScan.cursor(scan.cursor()), arguments)
			.thenCompose((found) -> page(connection, scan, found));
	}

	private static CompletionStage<KeyspacePage> page(NodeConnection connection, MigrationCommand.ScanKeys scan,
			KeyScanCursor<byte[]> found) {
		String cursor = found.isFinished() ? ScanPage.END : found.getCursor();
		byte[] own = StepCodec.bytes(scan.pool() + ":");
		List<byte[]> keys = new ArrayList<>();
		List<byte[]> marks = new ArrayList<>();
		List<String> staged = new ArrayList<>();
		for (byte[] key : found.getKeys()) {
			if (startsWith(key, 0, MOVED) && belongs(key, MOVED.length, scan.prefix())) {
				marks.add(key);
			}
			else if (startsWith(key, 0, STAGE) && startsWith(key, STAGE.length, own)) {
				staged.add(StepCodec.text(Arrays.copyOfRange(key, STAGE.length, key.length)));
			}
			else if (movable(key) && belongs(key, 0, scan.prefix())) {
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
			String token = mark.hasValue() ? StepCodec.text(mark.getValue()) : "";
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
		String scope = StepCodec.text(Arrays.copyOfRange(entry.getKey(), FENCE.length, entry.getKey().length));
		return new Fence(scope, Long.parseLong(StepCodec.text(entry.getValue())));
	}

	/** Leases move with the keys that they belong to. */
	private static boolean movable(byte[] key) {
		return !ReservedKeys.contains(key) || ReservedKeys.subject(key) != key;
	}

	private static boolean belongs(byte[] key, int from, byte[] prefix) {
		byte[] named = (from == 0) ? key : Arrays.copyOfRange(key, from, key.length);
		return startsWith(ReservedKeys.subject(named), 0, prefix);
	}

	private static boolean startsWith(byte[] key, int from, byte[] prefix) {
		int to = from + prefix.length;
		return key.length >= to && Arrays.equals(key, from, to, prefix, 0, prefix.length);
	}

}
