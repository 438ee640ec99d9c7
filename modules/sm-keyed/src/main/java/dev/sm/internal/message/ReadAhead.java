package dev.sm.internal.message;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

import dev.sm.internal.message.table.StoredMessage;

/**
 * Reads the messages of an inbox's next keys with one query, when many keys are waiting.
 * That saves each of them a round trip. Rows are read ahead only for a key that is not
 * running, and serve only its next task, so none of them can have been delivered here
 * meanwhile.
 * <p>
 * Its methods need the lock that guards the {@link KeyTaskQueue}, and do not block.
 */
final class ReadAhead {

	private static final int KEYS = 50;

	private static final int MAX_ROWS = 128;

	/** Older rows are read again, because the database may have failed over since. */
	private static final long MAX_AGE_NANOS = Duration.ofMillis(200).toNanos();

	/** The query that includes each waiting key, by the key's hash. */
	private final Map<String, CompletableFuture<Read>> queries = new HashMap<>();

	private final BiFunction<List<String>, Integer, Read> reader;

	private final LongSupplier nanoTime;

	/** When the last query was planned. The next begins only after all its keys have. */
	private long plannedAtNanos;

	/**
	 * @param reader reads all rows of some keys, up to a limit on the rows
	 */
	ReadAhead(BiFunction<List<String>, Integer, Read> reader, LongSupplier nanoTime) {
		this.reader = reader;
		this.nanoTime = nanoTime;
	}

	/** Drops what was read for a key, because it has a new row. */
	void forget(String hash) {
		this.queries.remove(hash);
	}

	/**
	 * Finds or plans the query for a key whose task begins.
	 * @param upcoming the keys that come next, and are not running
	 * @return runs or awaits that query, so call it without the lock. Its result is empty
	 * if the key must be read by itself
	 */
	Supplier<Optional<Read>> take(String hash, Stream<String> upcoming) {
		if (this.queries.isEmpty()) {
			List<String> hashes = Stream.concat(Stream.of(hash), upcoming).limit(KEYS).toList();
			if (hashes.size() == KEYS) {
				CompletableFuture<Read> query = new CompletableFuture<>();
				hashes.subList(1, KEYS).forEach((each) -> this.queries.put(each, query));
				this.plannedAtNanos = this.nanoTime.getAsLong();
				return () -> partOf(
						query.completeAsync(() -> this.reader.apply(hashes, MAX_ROWS), Runnable::run).join(), hash);
			}
		}
		CompletableFuture<Read> query = this.queries.remove(hash);
		return (query != null && this.nanoTime.getAsLong() - this.plannedAtNanos < MAX_AGE_NANOS)
				? () -> partOf(query.join(), hash) : Optional::empty;
	}

	/**
	 * Timers and retries are read again, because they may have been cancelled or
	 * discarded.
	 */
	private static Optional<Read> partOf(Read read, String hash) {
		return Optional.ofNullable(read.rows().get(hash))
			.filter((rows) -> rows.stream().noneMatch((row) -> row.isTimer() || row.isRetry()))
			.map((rows) -> new Read(read.addCount(), Map.of(hash, rows)));
	}

	/**
	 * The result of a query.
	 *
	 * @param addCount {@link ListeningShards#addCount()} from before the query
	 * @param rows by the hash of their key
	 */
	record Read(long addCount, Map<String, List<StoredMessage>> rows) {
	}

}
