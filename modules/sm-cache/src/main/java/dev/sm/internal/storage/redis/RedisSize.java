package dev.sm.internal.storage.redis;

import java.util.List;
import java.util.Objects;
import java.util.OptionalDouble;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.ByteArrays;
import dev.sm.storage.NodeSize;
import dev.sm.storage.ReservedKeys;
import io.lettuce.core.KeyScanCursor;
import io.lettuce.core.ScanArgs;
import org.jspecify.annotations.Nullable;

/**
 * Estimates how many keys and bytes a server holds for a pool. {@code SCAN} returns keys
 * in the order of their hashes, so its first page serves as a sample. {@code DBSIZE}
 * scales that up, and {@code MEMORY USAGE} of some of the keys gives their mean size.
 */
final class RedisSize {

	private static final int SCAN_SAMPLE_SIZE = 1000;

	private static final int MEMORY_SAMPLE_SIZE = 50;

	private RedisSize() {
	}

	static CompletionStage<NodeSize> of(NodeConnection connection, byte[] prefix) {
		CompletionStage<Long> all = connection.commands().dbsize();
		return connection.commands()
			.scan(ScanArgs.Builder.limit(SCAN_SAMPLE_SIZE))
			.thenCombine(all, (found, size) -> size(connection, prefix, found, size))
			.thenCompose((size) -> size);
	}

	private static CompletionStage<NodeSize> size(NodeConnection connection, byte[] prefix, KeyScanCursor<byte[]> found,
			long all) {
		List<byte[]> own = found.getKeys()
			.stream()
			.filter((key) -> !ReservedKeys.isReserved(key) && ByteArrays.startsWith(key, prefix))
			.toList();
		long keys = found.isFinished() ? own.size()
				: Math.round((double) all * own.size() / Math.max(1, found.getKeys().size()));
		List<CompletableFuture<Long>> measured = own.stream()
			.limit(MEMORY_SAMPLE_SIZE)
			.map((key) -> connection.commands().memoryUsage(key).toCompletableFuture())
			.toList();
		return Futures.all(measured)
			.handle((done, failure) -> new NodeSize(keys, (failure == null) ? estimateBytes(measured, keys) : null));
	}

	/**
	 * Estimates the size of all keys from a sample, ignoring keys that have been removed
	 * meanwhile. Returns {@code null} if there are keys, but none could be measured.
	 */
	private static @Nullable Long estimateBytes(List<CompletableFuture<Long>> measured, long keys) {
		if (keys == 0) {
			return 0L;
		}
		OptionalDouble mean = measured.stream()
			.map(CompletableFuture::join)
			.filter(Objects::nonNull)
			.mapToLong(Long::longValue)
			.average();
		return mean.isPresent() ? Math.round(mean.getAsDouble() * keys) : null;
	}

}
