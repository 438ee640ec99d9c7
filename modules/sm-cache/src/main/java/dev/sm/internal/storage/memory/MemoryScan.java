package dev.sm.internal.storage.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.internal.storage.ByteArrays;
import dev.sm.internal.storage.KeyCursors;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeSize;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.ScanPage;

/**
 * Scans the keys of a memory node page by page, in sorted order. The cursor is the last
 * key that was scanned, so a scan continues at the same place even if keys were added or
 * removed.
 */
final class MemoryScan {

	private static final char KEYS = 'k';

	private MemoryScan() {
	}

	static ScanPage page(String node, MemoryStore store, NodeCommand.Scan scan) {
		boolean first = ScanPage.START.equals(scan.cursor());
		byte[] from = first ? scan.prefix() : KeyCursors.lastKey(node, scan.cursor(), KEYS);
		List<byte[]> keys = new ArrayList<>();
		long nowMonotonicMillis = store.nowMonotonicMillis();
		int scanned = 0;
		for (Map.Entry<byte[], Item> entry : store.from(from, first).entrySet()) {
			byte[] key = entry.getKey();
			if (!ByteArrays.startsWith(key, scan.prefix())) {
				break;
			}
			if (!entry.getValue().expired(nowMonotonicMillis) && ReservedKeys.isVisible(key, scan.prefix())) {
				keys.add(key);
			}
			scanned++;
			if (scanned == scan.count()) {
				return new ScanPage(KeyCursors.after(KEYS, key), keys);
			}
		}
		return new ScanPage(ScanPage.END, keys);
	}

	/** Counts the keys that start with a prefix, and their bytes. Takes no lock. */
	static NodeSize size(MemoryStore store, byte[] prefix) {
		LongSummaryStatistics sizes = live(store, prefix).filter((entry) -> !ReservedKeys.isReserved(entry.getKey()))
			.mapToLong((entry) -> entry.getKey().length + entry.getValue().value().length)
			.summaryStatistics();
		return new NodeSize(sizes.getCount(), sizes.getSum());
	}

	/** Returns the leases of the keys that start with a prefix. */
	static List<byte[]> leases(MemoryStore store, byte[] prefix) {
		return live(store, ByteArrays.concat(Utf8.bytes(ReservedKeys.LEASE), prefix)).map(Map.Entry::getKey).toList();
	}

	private static Stream<Map.Entry<byte[], Item>> live(MemoryStore store, byte[] prefix) {
		long nowMonotonicMillis = store.nowMonotonicMillis();
		return store.from(prefix, true)
			.entrySet()
			.stream()
			.takeWhile((entry) -> ByteArrays.startsWith(entry.getKey(), prefix))
			.filter((entry) -> !entry.getValue().expired(nowMonotonicMillis));
	}

}
