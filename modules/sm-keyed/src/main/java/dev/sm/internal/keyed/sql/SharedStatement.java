package dev.sm.internal.keyed.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import dev.sm.internal.concurrent.Futures;

/**
 * Writes the rows of several threads with one statement and one commit. While a statement
 * is running, the rows from other threads are collected into the next group. The first
 * thread of a group runs the group's statement, and the other threads wait for the
 * result. Thread-safe; starts no thread.
 *
 * @param <R> the type of a row
 */
public final class SharedStatement<R> {

	/**
	 * How long a group waits for the statement of the previous group. Without this limit,
	 * a statement on a dead connection would block all later groups.
	 */
	private static final long MAX_WAIT_MILLIS = 100;

	private final Function<List<R>, Set<R>> statement;

	/** The group to which new rows are added. Guarded by this. */
	private Group<R> open = new Group<>(CompletableFuture.completedFuture(Set.of()));

	/**
	 * Creates a shared statement.
	 * @param statement writes and commits rows, and returns the rows that it has written.
	 * It must skip locked rows, because the whole group would otherwise wait for one lock
	 */
	public SharedStatement(Function<List<R>, Set<R>> statement) {
		this.statement = statement;
	}

	/**
	 * Adds a row to the next statement, and waits until that statement has finished. If
	 * the statement throws an exception, the exception is rethrown in all threads of the
	 * group.
	 * @return {@code false} if the statement has skipped the row, in which case the
	 * caller has to write the row separately
	 */
	public boolean write(R row) {
		Group<R> group;
		boolean first;
		synchronized (this) {
			group = this.open;
			first = group.rows.isEmpty();
			group.rows.add(row);
		}
		if (first) {
			run(group);
		}
		return Futures.join(group.written).contains(row);
	}

	private void run(Group<R> group) {
		group.previous.handle((rows, failure) -> true)
			.completeOnTimeout(false, MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS)
			.join();
		synchronized (this) {
			this.open = new Group<>(group.written);
		}
		group.written.completeAsync(() -> this.statement.apply(group.rows), Runnable::run);
	}

	private static final class Group<R> {

		/** Completes when the statement of the previous group has ended. */
		private final CompletableFuture<?> previous;

		private final List<R> rows = new ArrayList<>();

		private final CompletableFuture<Set<R>> written = new CompletableFuture<>();

		Group(CompletableFuture<?> previous) {
			this.previous = previous;
		}

	}

}
