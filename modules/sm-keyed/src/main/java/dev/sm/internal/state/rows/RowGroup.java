package dev.sm.internal.state.rows;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.InterruptScope;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.fence.DefaultTransactions;
import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.internal.keyed.LockWait;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import org.springframework.dao.QueryTimeoutException;
import org.springframework.util.ReflectionUtils;

/**
 * The callers that update one row in one transaction. The first of them is the leader,
 * whose thread runs the transaction:
 * <ol>
 * <li>Wait for the row's previous group, without a connection.</li>
 * <li>Lock the row and read it. Other callers can join until then.</li>
 * <li>Look up the receipts of all request ids.</li>
 * <li>Let each caller run its change in turn, on its own thread.</li>
 * <li>Write the result, and commit.</li>
 * </ol>
 * Each step has a timeout, after which all callers get an error even if the leader's
 * thread is stuck. Thread-safe.
 */
final class RowGroup<V> {

	/** Bounds the statements, and the callers that one rejected write sends back. */
	private static final int MAX_MEMBERS = 256;

	/**
	 * Completes with true after the commit, and with false if the database has rejected
	 * the write and each caller should try alone.
	 */
	private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

	/** In the order of their turns. Guarded by this until the group is closed. */
	private final List<Member<V>> members = new ArrayList<>();

	private final Target<V> target;

	private final Object key;

	private final Shard shard;

	/** Whether further callers may join. Guarded by this. */
	private boolean open;

	/** The end of the row's previous group, until this one has waited for it. */
	private @Nullable CompletableFuture<?> previous;

	/** The leader's current step, which fails when it times out. */
	private CompletableFuture<Boolean> step = new CompletableFuture<>();

	/** Set before the first change runs. */
	private @Nullable LockedRow<V> row;

	/** The group's connection while the leader runs its own change. Guarded by this. */
	private @Nullable Connection idleConnection;

	/** Whether a statement has failed to write the result of the changes. */
	private boolean rejected;

	/**
	 * Creates a group of one caller.
	 * @param open whether other callers may join
	 */
	RowGroup(Target<V> target, Object key, Shard shard, Member<V> leader, boolean open,
			@Nullable RowGroup<V> previous) {
		this.target = target;
		this.key = key;
		this.shard = shard;
		this.open = open;
		this.previous = (previous != null) ? previous.ended : null;
		this.members.add(leader);
	}

	/** Adds a caller, unless the row has been read or the group is full. */
	synchronized boolean join(Member<V> member) {
		if (!this.open || this.members.size() == MAX_MEMBERS) {
			return false;
		}
		member.turn = this.members.get(this.members.size() - 1).done;
		return this.members.add(member);
	}

	private synchronized List<Member<V>> close() {
		this.open = false;
		return this.members;
	}

	/**
	 * Does a member's part on its own thread, and waits for the end of the group. An
	 * interrupt does not end the wait, because the caller must learn the outcome.
	 * @param onEnd runs when the group has ended, if the member is its leader
	 * @return true if the member's change has committed, and false if it must run again
	 * without the others
	 */
	boolean run(Member<V> member, Runnable onEnd) {
		CompletableFuture<Boolean> turn = member.turn;
		if (turn == null) {
			this.ended.whenComplete((committed, failure) -> {
				close().forEach((each) -> each.done.complete(false));
				onEnd.run();
			});
			InterruptScope.deferDuring(this::lead);
		}
		else if (turn.join()) {
			member.runChange(Objects.requireNonNull(this.row));
		}
		// Guarantee S5: even an exception of the change waits for the commit, because it
		// may be a refusal that rests on the uncommitted value of another caller.
		boolean committed = Futures.join(this.ended);
		if (committed && member.failure != null) {
			ReflectionUtils.rethrowRuntimeException(member.failure);
		}
		return committed;
	}

	private void lead() {
		try {
			if (this.previous != null) {
				beginStep(this.target.timeout().multipliedBy(2), "has waited too long for earlier updates");
				CompletableFuture.anyOf(this.previous.exceptionally((failure) -> null), this.ended).join();
				this.previous = null;
			}
			beginStep(this.target.timeout(), "has not got a connection and the row's lock in time");
			this.target.transactions().inNewTransaction(this.target.table().isolation(), this::lockChangeAndWrite);
			this.ended.complete(true);
		}
		catch (RuntimeException | Error ex) {
			fail(ex);
		}
		finally {
			this.step.complete(true);
		}
	}

	private void lockChangeAndWrite(TransactionState transaction) {
		RowTable<V> table = this.target.table();
		LockedRow<V> locked = table.lock(this.key, this.shard, transaction,
				(int) Math.max(1, this.target.timeout().toSeconds()));
		List<Member<V>> all = close();
		this.target.sizes().accept(all.size());
		// Guarantee S8: receipts are inserted under the row's lock, so a lookup under
		// that lock finds every request that has committed, on any instance.
		table.findReceipts(locked, all.stream().map((each) -> each.requestId).filter(Objects::nonNull).toList());
		this.row = locked;
		beginStep(this.target.timeout(), "was given up, because a change has not returned in time");
		// The other changes run outside the transaction, so the leader's must too.
		// Otherwise a change would behave differently under load.
		setIdleConnection(transaction.connection());
		try {
			this.target.transactions().suspendDuring(() -> all.get(0).runChange(locked));
		}
		finally {
			setIdleConnection(null);
		}
		all.get(all.size() - 1).done.join();
		beginStep(this.target.timeout(), "has not been written in time, and may still commit");
		this.rejected = true;
		table.write(this.key, locked);
		this.rejected = false;
	}

	/** Ends the leader's step, throws if that has timed out, and begins the next one. */
	private void beginStep(Duration timeout, String problem) {
		if (!this.step.complete(true)) {
			// Wait for the error that the timeout is about to give all callers.
			Futures.join(this.ended);
		}
		this.step = new CompletableFuture<Boolean>().orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS);
		this.step.exceptionally((timedOut) -> {
			Threads.create("sm-rows", this::releaseRow).start();
			return this.ended.completeExceptionally(
					new QueryTimeoutException("An update of a row of '" + this.target.name() + "' " + problem + " ("
							+ timeout.toSeconds() + " s). Keep changes and transactions on that row short"));
		});
	}

	private synchronized void setIdleConnection(@Nullable Connection connection) {
		this.idleConnection = connection;
	}

	/** Rolls back for a leader that is stuck in its own change, and cannot do it. */
	private synchronized void releaseRow() {
		try {
			if (this.idleConnection != null) {
				this.idleConnection.rollback();
			}
		}
		catch (SQLException ex) {
			LoggerFactory.getLogger(RowGroup.class).debug("Could not roll back the transaction of a row", ex);
		}
	}

	private void fail(Throwable failure) {
		// A deferred constraint rejects the commit itself. After any other failure of the
		// commit, running the changes again could apply them twice.
		SQLException cause = Causes.find(failure, SQLException.class);
		boolean rolledBack = this.rejected || (this.row != null && cause != null && SqlErrors.isRowRejected(cause));
		if (rolledBack && close().size() > 1) {
			this.ended.complete(false);
		}
		else {
			this.ended.completeExceptionally(failure);
		}
	}

	/**
	 * What the groups of one table share.
	 *
	 * @param timeout how long a step may take
	 * @param sizes is told the number of callers in each group
	 */
	record Target<V>(String name, RowTable<V> table, DefaultTransactions transactions, Duration timeout,
			IntConsumer sizes) {
	}

	/** One caller of a group. */
	static final class Member<V> {

		private final long arrivedAtNanos = System.nanoTime();

		/** Completes with true after the change, or with false if the group has ended. */
		private final CompletableFuture<Boolean> done = new CompletableFuture<>();

		private final @Nullable String requestId;

		private final Consumer<LockedRow<V>> change;

		/** The {@link #done} of the member before. It is {@code null} for the leader. */
		private @Nullable CompletableFuture<Boolean> turn;

		private @Nullable Throwable failure;

		Member(@Nullable String requestId, Consumer<LockedRow<V>> change) {
			this.requestId = requestId;
			this.change = change;
		}

		private void runChange(LockedRow<V> row) {
			LockWait.add(System.nanoTime() - this.arrivedAtNanos);
			try {
				this.change.accept(row);
			}
			catch (Throwable ex) {
				this.failure = ex;
			}
			this.done.complete(true);
		}

	}

}
