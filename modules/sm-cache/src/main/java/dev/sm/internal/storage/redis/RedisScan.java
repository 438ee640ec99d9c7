package dev.sm.internal.storage.redis;

import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.concurrent.CompletionStage;

import dev.sm.storage.NodeCommand;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.ScanPage;
import io.lettuce.core.KeyScanCursor;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.ScanCursor;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;

/**
 * Translator of scans into Redis commands: a prefix becomes a glob pattern, and a page is
 * the result of one {@code SCAN}.
 */
final class RedisScan {

	private RedisScan() {
	}

	/**
	 * Reads one page of a scan.
	 * @param scan the command, whose cursor must be {@linkplain #isValidCursor valid}
	 */
	static CompletionStage<ScanPage> page(NodeConnection connection, NodeCommand.Scan scan) {
		StatefulRedisClusterConnection<byte[], byte[]> cluster = connection.cluster();
		if (cluster != null) {
			return ClusterScan.page(cluster, scan);
		}
		return connection.commands()
			.scan(cursor(scan.cursor()), arguments(scan))
			.thenApply(
					(found) -> new ScanPage(found.isFinished() ? ScanPage.END : found.getCursor(), keys(found, scan)));
	}

	static boolean isValidCursor(NodeConnection connection, String cursor) {
		return ScanPage.START.equals(cursor) || ((connection.cluster() != null) ? ClusterScan.isClusterCursor(cursor)
				: cursor.matches("[0-9]{1,20}"));
	}

	static ScanCursor cursor(String cursor) {
		return ScanPage.START.equals(cursor) ? ScanCursor.INITIAL : ScanCursor.of(cursor);
	}

	static ScanArgs arguments(NodeCommand.Scan scan) {
		ScanArgs arguments = ScanArgs.Builder.limit(scan.count());
		return (scan.prefix().length > 0) ? arguments.match(pattern(scan.prefix())) : arguments;
	}

	static List<byte[]> keys(KeyScanCursor<byte[]> found, NodeCommand.Scan scan) {
		return found.getKeys().stream().filter((key) -> ReservedKeys.isVisible(key, scan.prefix())).toList();
	}

	static byte[] pattern(byte[] prefix) {
		ByteArrayOutputStream pattern = new ByteArrayOutputStream(prefix.length + 8);
		for (byte b : prefix) {
			if (b == '*' || b == '?' || b == '[' || b == ']' || b == '\\') {
				pattern.write('\\');
			}
			pattern.write(b);
		}
		pattern.write('*');
		return pattern.toByteArray();
	}

}
