package dev.sm.internal.concurrent;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Writes the rows of several threads with one statement and one commit. While a statement
 * is running, the rows of further threads form the next group. The first thread of a
 * group runs its statement, and the others wait for the result. Thread-safe; starts no
 * thread.
 *
 * @param <R> the type of a row
 */
public final class SharedStatement<R> {

	/**
	 * How long a group waits for the previous one. Without this limit, a statement on a
	 * dead connection would hold up all later groups.
	 */
	private static final long MAX_WAIT_MILLIS = 100;

	private final Function<List<R>, Set<R>> statement;

	/** The group that accepts further rows. Guarded by this. */
	private Group<R> open = new Group<>(CompletableFuture.completedFuture(Set.of()));

	/**
	 * Creates a shared statement.
	 * @param statement writes and commits rows, and returns those that it has written. It
	 * must skip a locked row, or the whole group would wait for that lock
	 */
	public SharedStatement(Function<List<R>, Set<R>> statement) {
		this.statement = statement;
	}

	/**
	 * Adds a row to the next statement, and waits until that has ended. If the statement
	 * throws an exception, all threads of its group get it.
	 * @return false if the statement has skipped the row, which the caller then has to
	 * write by itself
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
