package dev.sm.internal.concurrent;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Runs the work for a key on one thread at a time, with a {@link SharedStatement} for
 * each key that has callers. The callers that arrive during a run share the next one,
 * because the present one may have missed their changes. Thread-safe.
 *
 * @param <K> the type of a key
 * @param <I> the type of the item that each caller adds to a run
 * @param <T> the type of a run's result
 */
public final class SharedRuns<K, I, T> {

	private final Map<K, Line<I, T>> lines = new ConcurrentHashMap<>();

	private final Duration timeout;

	private final BiFunction<K, List<I>, T> work;

	/**
	 * Creates the runs.
	 * @param timeout how long a caller waits for other threads. After that time, the next
	 * run begins even if the present one has not ended
	 */
	public SharedRuns(Duration timeout, BiFunction<K, List<I>, T> work) {
		this.timeout = timeout;
		this.work = work;
	}

	/**
	 * Returns the result of a run that began after this call, or throws its failure. The
	 * result is empty after the timeout, but the item is still part of that run.
	 */
	public Optional<T> run(K key, I item) {
		return run(key, item, SharedStatement::awaitUninterruptibly);
	}

	/** Like {@link #run}, but an interrupt ends the wait for another thread's result. */
	public Optional<T> runInterruptibly(K key, I item) {
		return run(key, item, Futures::await);
	}

	private Optional<T> run(K key, I item, BiConsumer<Future<?>, Duration> await) {
		Line<I, T> line = this.lines.compute(key, (_, known) -> ((known != null) ? known : newLine(key)).add(1));
		try {
			// An interrupt of the thread that does the work would otherwise fail all
			// callers of the run.
			CompletableFuture<Function<I, T>> result = line.statement.execute(item, 0, InterruptScope::deferDuring,
					await);
			return result.isDone() ? Optional.of(Futures.join(result).apply(item)) : Optional.empty();
		}
		finally {
			this.lines.computeIfPresent(key, (_, known) -> (known.callers > 1) ? known.add(-1) : null);
		}
	}

	private Line<I, T> newLine(K key) {
		StatementPermits permit = new StatementPermits(1, this.timeout);
		return new Line<>(new SharedStatement<>(permit, Integer.MAX_VALUE, 0, this.timeout, (items) -> {
			T result = this.work.apply(key, items);
			return (_) -> result;
		}), 0);
	}

	private record Line<I, T>(SharedStatement<I, T> statement, int callers) {

		Line<I, T> add(int difference) {
			return new Line<>(this.statement, this.callers + difference);
		}

	}

}
