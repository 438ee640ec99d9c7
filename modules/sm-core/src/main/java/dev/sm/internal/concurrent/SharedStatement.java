package dev.sm.internal.concurrent;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.function.Function;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.InterruptScope;
import dev.sm.internal.concurrent.StatementPermits.Permit;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.QueryTimeoutException;

/**
 * Reads or writes the rows of several threads with one statement. The first thread of a
 * group is its leader. It waits for a {@linkplain StatementPermits permit}, and then runs
 * the statement for all rows that have arrived in the meantime. While a permit is free,
 * each row therefore runs immediately, as a group of one. No row joins a statement that
 * has begun, so a query sees all that was committed before the row arrived. Thread-safe;
 * starts no thread.
 *
 * @param <R> the type of a row
 * @param <T> the type of a row's result
 */
public final class SharedStatement<R, T extends @Nullable Object> {

	static final int MAX_ROWS = 200;

	/** How long the other threads of a group wait for its leader. */
	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	private final StatementPermits permits;

	private final int maxRows;

	private final long maxBytes;

	private final Duration timeout;

	private final Function<List<R>, Function<R, T>> statement;

	/** The group to which new rows are added, if any. Guarded by this. */
	private @Nullable Group open;

	/**
	 * Creates a shared statement.
	 * @param maxBytes the limit for the rows of a group together
	 * @param statement runs the statement, and returns a lookup for the result of each
	 * row. It must not wait long for a lock, because the whole group would wait with it
	 */
	public SharedStatement(StatementPermits permits, long maxBytes, Function<List<R>, Function<R, T>> statement) {
		this(permits, MAX_ROWS, maxBytes, TIMEOUT, statement);
	}

	SharedStatement(StatementPermits permits, int maxRows, long maxBytes, Duration timeout,
			Function<List<R>, Function<R, T>> statement) {
		this.permits = permits;
		this.maxRows = maxRows;
		this.maxBytes = maxBytes;
		this.timeout = timeout;
		this.statement = statement;
	}

	/**
	 * Adds a row to the next statement, and returns its result. An exception of the
	 * statement is rethrown in all threads of the group. An interrupt does not end the
	 * wait, because the caller must learn whether its write has committed.
	 * @param bytes how much the row adds to the statement
	 */
	public T write(R row, long bytes) {
		// An interrupt of the leader would otherwise fail the whole group.
		return result(row, execute(row, bytes, InterruptScope::deferDuring, SharedStatement::awaitUninterruptibly));
	}

	/**
	 * Like {@link #write}, for a query. Returns {@code null} if an interrupt has ended
	 * the wait for the leader.
	 */
	public @Nullable T read(R row, long bytes) {
		CompletableFuture<Function<R, T>> results = execute(row, bytes, Runnable::run, Futures::await);
		return (!results.isDone() && Thread.currentThread().isInterrupted()) ? null : result(row, results);
	}

	/**
	 * @param lead runs the statement on this thread, if it is the leader
	 * @param await waits for the leader
	 */
	CompletableFuture<Function<R, T>> execute(R row, long bytes, Executor lead, BiConsumer<Future<?>, Duration> await) {
		Group group;
		boolean leads;
		synchronized (this) {
			group = (this.open != null && this.open.hasRoomFor(bytes)) ? this.open : new Group();
			leads = group.rows.isEmpty();
			group.rows.add(row);
			group.bytes += bytes;
			this.open = group;
		}
		this.permits.addCallers(1);
		try {
			if (leads) {
				group.results.completeAsync(() -> run(group), lead);
			}
			await.accept(group.results, this.timeout);
			return group.results;
		}
		finally {
			this.permits.addCallers(-1);
		}
	}

	private Function<R, T> run(Group group) {
		try (Permit _ = this.permits.acquire()) {
			synchronized (this) {
				group.closed = true;
			}
			return this.statement.apply(group.rows);
		}
	}

	static void awaitUninterruptibly(Future<?> results, Duration timeout) {
		long deadlineNanos = System.nanoTime() + timeout.toNanos();
		boolean interrupted = false;
		while (!results.isDone() && deadlineNanos - System.nanoTime() > 0) {
			Futures.await(results, Duration.ofNanos(deadlineNanos - System.nanoTime()));
			interrupted |= Thread.interrupted();
		}
		if (interrupted) {
			Thread.currentThread().interrupt();
		}
	}

	private T result(R row, CompletableFuture<Function<R, T>> results) {
		if (!results.isDone()) {
			throw new QueryTimeoutException(
					"A statement that several keys share has not ended within " + this.timeout.toSeconds()
							+ " s. If it writes, it may still commit. Check the database and its pool");
		}
		return Futures.join(results).apply(row);
	}

	/** The rows of one statement. Guarded by the outer instance until it is closed. */
	private final class Group {

		private final List<R> rows = new ArrayList<>();

		private final CompletableFuture<Function<R, T>> results = new CompletableFuture<>();

		private long bytes;

		private boolean closed;

		boolean hasRoomFor(long moreBytes) {
			return !this.closed && this.rows.size() < SharedStatement.this.maxRows
					&& this.bytes + moreBytes <= SharedStatement.this.maxBytes;
		}

	}

}
