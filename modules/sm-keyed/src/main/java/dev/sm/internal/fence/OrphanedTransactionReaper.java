package dev.sm.internal.fence;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

import javax.sql.DataSource;

import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.fence.OpenTransactions.Mark;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.StringUtils;

/**
 * Ends the transactions that a shard's former owners have left open in one database.
 * Their locks would block the new owner, and the database itself needs hours to notice a
 * host that has vanished.
 * <p>
 * Each instance <em>marks</em> its writing transactions: it takes an advisory lock whose
 * number stands for the shard, and which blocks nobody. An instance that receives a shard
 * searches for other instances' marks of it, and terminates their database sessions. A
 * job's run may go on for a while after its instance has lost the shard. So its
 * transactions have a different mark, and are ended only when the new owner seems to be
 * blocked, or after a grace period. Thread-safe.
 */
final class OrphanedTransactionReaper implements TransactionExecutionListener {

	private static final Logger logger = LoggerFactory.getLogger(OrphanedTransactionReaper.class);

	/**
	 * If adding a shard, or a transaction for it, takes longer than this, it is assumed
	 * to be waiting for a former owner's lock. Searches repeat at half this interval.
	 */
	private static final long BLOCKED_AFTER_NANOS = Duration.ofSeconds(1).toNanos();

	/**
	 * How long the transaction of a former owner's job may stay open if it seems to block
	 * nothing. This is longer than a run goes on after the loss of its shard.
	 */
	private static final long JOB_GRACE_PERIOD_NANOS = Duration.ofMinutes(2).toNanos();

	/**
	 * Limits the wait for an answer, so that a dead connection cannot block the only
	 * search thread for ever.
	 */
	private static final int NETWORK_TIMEOUT_MILLIS = 10_000;

	private final ThrottledLogger warnings = new ThrottledLogger(logger);

	/** A random number in each mark, which tells this instance's from those of others. */
	private final int instanceId = ThreadLocalRandom.current().nextInt(1 << 16);

	private final DataSource dataSource;

	/** Goes into each mark, so that other applications' transactions are left alone. */
	private final String applicationId;

	/**
	 * This instance's open marked transactions, each with the {@link System#nanoTime()}
	 * at which it was marked.
	 */
	private final Map<OwnMark, Long> ownMarksSinceNanos = new ConcurrentHashMap<>();

	/**
	 * The shards whose former owners may still have open transactions, each with the
	 * {@link System#nanoTime()} at which this instance received it.
	 */
	private final Map<Shard, Long> pendingShardsSinceNanos = new ConcurrentHashMap<>();

	/**
	 * How to mark transactions in this database. It is {@code null}, and nothing is
	 * marked, until the first search has found that the database supports marks.
	 */
	private volatile @Nullable Marking marking;

	/** Whether the search thread is running. Guarded by {@code this}. */
	private boolean searching;

	OrphanedTransactionReaper(DataSource dataSource, String applicationId) {
		this.dataSource = dataSource;
		this.applicationId = applicationId;
	}

	@Override
	public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
		Shard shard = CurrentShard.get();
		if (shard != null && failure == null && !transaction.isReadOnly()
				&& !DefaultTransactions.MARKED_BY_WORK.equals(transaction.getTransactionName())) {
			mark(shard, CurrentShard.isInJob());
		}
	}

	/**
	 * Marks this thread's transaction in this database with a shard until it ends, unless
	 * it has that mark already.
	 * @param ofJob whether it belongs to a job's run, which the next owner gives time to
	 * finish
	 */
	void mark(Shard shard, boolean ofJob) {
		mark(List.of(shard), ofJob, false);
	}

	/**
	 * Like {@link #mark(Shard, boolean)}, with one statement for several shards. For one
	 * shard, it can leave that statement to the caller.
	 * @return that statement, or {@code null} if the caller has nothing to send
	 */
	@Nullable Mark mark(List<Shard> shards, boolean ofJob, boolean callerSends) {
		Marking marking = this.marking;
		if (marking == null || !(TransactionSynchronizationManager
			.getResource(this.dataSource) instanceof ConnectionHolder holder)) {
			return null;
		}
		List<OwnMark> added = new ArrayList<>();
		for (Shard shard : shards) {
			OwnMark ownMark = new OwnMark(holder, shard, ofJob);
			if (this.ownMarksSinceNanos.putIfAbsent(ownMark, System.nanoTime()) == null) {
				added.add(ownMark);
			}
		}
		if (added.isEmpty()) {
			return null;
		}
		List<Long> marks = added.stream().map((each) -> marking.markOf(each.shard(), ofJob)).toList();
		changeMarks(holder, marking, callerSends ? null : marking.mark(), marks);
		TransactionListeners.afterCompletion(() -> {
			added.forEach(this.ownMarksSinceNanos::remove);
			changeMarks(holder, marking, marking.sql().unmark(), marks);
		});
		return callerSends ? new Mark(marking.sql().statement(marking.mark(), 1), marks.getFirst()) : null;
	}

	/**
	 * Evaluates the expression that sets or removes a mark, if there is one. A failure is
	 * only logged: if a listener throws after the begin, Spring leaves the transaction
	 * open.
	 */
	private static void changeMarks(ConnectionHolder holder, Marking marking, @Nullable String expression,
			List<Long> marks) {
		try {
			if (expression != null) {
				execute(holder.getConnection(), marking.sql().statement(expression, marks.size()), marks);
			}
		}
		catch (SQLException | RuntimeException ex) {
			logger.debug("Could not change the mark of a transaction", ex);
		}
	}

	private static void execute(Connection connection, String sql, List<Long> marks) throws SQLException {
		try (PreparedStatement statement = connection.prepareStatement(sql)) {
			for (int i = 0; i < marks.size(); i++) {
				statement.setLong(i + 1, marks.get(i));
			}
			statement.execute();
		}
	}

	/**
	 * Begins to end the transactions that former owners of a shard have left open. It
	 * returns immediately, because a background thread does the search.
	 */
	synchronized void shardReceived(Shard shard) {
		this.pendingShardsSinceNanos.putIfAbsent(shard, System.nanoTime());
		ManagedShard.of(shard).lost().thenRun(() -> this.pendingShardsSinceNanos.remove(shard));
		if (!this.searching) {
			this.searching = true;
			Threads.create("sm-former-transactions", this::searchLoop).start();
		}
	}

	/**
	 * Returns whether shards are left to search for. If not, the search thread must end,
	 * and the next shard starts a new one.
	 */
	private synchronized boolean continueOrStopSearching() {
		this.searching = !this.pendingShardsSinceNanos.isEmpty();
		return this.searching;
	}

	/** The search thread's loop, which takes a new connection after each failure. */
	private void searchLoop() {
		// shards that arrive during the pause share the next query
		for (; continueOrStopSearching(); LockSupport.parkNanos(BLOCKED_AFTER_NANOS / 2)) {
			try (Connection connection = this.dataSource.getConnection()) {
				// Nothing to do on H2: it has no advisory locks, and its instances are on
				// one host, so that none can vanish unnoticed.
				if (Dialect.of(connection) == Dialect.H2) {
					this.pendingShardsSinceNanos.clear();
				}
				else {
					search(connection);
				}
			}
			catch (SQLException | RuntimeException ex) {
				logger.debug("Could not look for the transactions of former owners, and will try again", ex);
			}
		}
	}

	private void search(Connection connection) throws SQLException {
		int networkTimeoutMillis = connection.getNetworkTimeout();
		try (Statement statement = connection.createStatement()) {
			connection.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MILLIS);
			Marking marking = (this.marking != null) ? this.marking : enableMarking(connection, statement);
			// Keep this connection between the searches. Transactions that wait for a
			// former owner's lock may take all other connections of the pool.
			while (reapOnce(marking, statement)) {
				LockSupport.parkNanos(BLOCKED_AFTER_NANOS / 2);
			}
		}
		catch (SQLException ex) {
			// If the session was gone already, or the connection broke, the caller tries
			// again. After any other error the database is refusing: give up and warn.
			if (SqlErrors.isUnknownSession(ex) || !connection.isValid(5)) {
				throw ex;
			}
			this.pendingShardsSinceNanos.clear();
			this.warnings.atLevel(Level.WARN, "refused")
				.log("The transactions of an owner that has vanished cannot be ended, so its locks can block the next "
						+ "owner. Use one user of PostgreSQL, MySQL or MariaDB for all instances, or let the database "
						+ "end idle transactions. It said: {}", ex.getMessage());
		}
		finally {
			if (!connection.getAutoCommit()) {
				connection.rollback();
			}
			connection.setNetworkTimeout(Runnable::run, networkTimeoutMillis);
		}
	}

	/**
	 * Tries the statements for marks on the search's connection, and turns marking on if
	 * they work. In an application's transaction, a statement that the database rejects
	 * would abort that transaction.
	 */
	private Marking enableMarking(Connection connection, Statement statement) throws SQLException {
		MarkStatements sql = MarkStatements.of(Dialect.of(connection));
		String mark = sql.mark().formatted(this.instanceId);
		execute(connection, sql.statement(mark, 1), List.of(0L));
		statement.execute(sql.findOthers().formatted(0, this.instanceId));
		Marking marking = new Marking(sql, mark,
				this.applicationId + "\n" + connection.getCatalog() + "\n" + connection.getSchema());
		this.marking = marking;
		return marking;
	}

	/**
	 * Searches once for former owners' transactions of all pending shards, and ends them,
	 * except those of jobs that still get time to finish.
	 * @return whether such a job's transaction is left, so that the search must repeat
	 */
	private boolean reapOnce(Marking marking, Statement statement) throws SQLException {
		Map<Long, Shard> shards = new HashMap<>();
		for (Shard shard : this.pendingShardsSinceNanos.keySet()) {
			if (ManagedShard.of(shard).isValid()) {
				shards.put(marking.markOf(shard, false), shard);
				shards.put(marking.markOf(shard, true), shard);
			}
		}
		// no mark is negative, so -1 finds nothing; an empty list would be invalid SQL
		String marks = shards.isEmpty() ? "-1" : StringUtils.collectionToCommaDelimitedString(shards.keySet());
		List<Orphan> found = new ArrayList<>();
		try (ResultSet rows = statement.executeQuery(marking.sql().findOthers().formatted(marks, this.instanceId))) {
			while (rows.next()) {
				found.add(new Orphan(rows.getLong(1), rows.getLong(2)));
			}
		}
		Set<Shard> inGracePeriod = new HashSet<>();
		for (Orphan orphan : found) {
			Shard shard = Objects.requireNonNull(shards.get(orphan.mark()));
			if (orphan.mark() == marking.markOf(shard, true) && !shouldEndJobTransaction(shard)) {
				inGracePeriod.add(shard);
			}
			// Check the ownership again. If this instance has lost the shard meanwhile,
			// the transaction may belong to the next owner.
			else if (ManagedShard.of(shard).isValid()) {
				statement.execute(marking.sql().kill().formatted(orphan.mark(), this.instanceId, orphan.session()));
				logger.warn("Ended the database session {}, in which a former owner of shard '{}' of service '{}' had"
						+ " left a transaction open", orphan.session(), shard.id(), shard.service());
			}
		}
		shards.values()
			.stream()
			.filter((shard) -> !inGracePeriod.contains(shard))
			.forEach(this.pendingShardsSinceNanos::remove);
		return !inGracePeriod.isEmpty();
	}

	/**
	 * Whether to end the transaction of a former owner's job now. That is so if adding
	 * the shard, or one of this instance's transactions for it, is slow and so may be
	 * waiting for that transaction's locks, or if the grace period is over.
	 */
	private boolean shouldEndJobTransaction(Shard shard) {
		long nowNanos = System.nanoTime();
		long limitNanos = ManagedShard.of(shard).isAdded() ? JOB_GRACE_PERIOD_NANOS : BLOCKED_AFTER_NANOS;
		return nowNanos - this.pendingShardsSinceNanos.getOrDefault(shard, nowNanos) > limitNanos
				|| this.ownMarksSinceNanos.entrySet()
					.stream()
					.anyMatch((own) -> own.getKey().shard().equals(shard)
							&& nowNanos - own.getValue() > BLOCKED_AFTER_NANOS);
	}

	/** One mark of an open transaction, which is identified by its connection. */
	private record OwnMark(ConnectionHolder holder, Shard shard, boolean ofJob) {
	}

	/** Another instance's transaction: the id of its database session, and its mark. */
	private record Orphan(long session, long mark) {
	}

	/**
	 * How this instance marks transactions in one database.
	 *
	 * @param mark the expression that sets a mark, with this instance's number filled in
	 * beforehand, because each transaction sends it
	 * @param scope names the application, the catalog and the schema. It goes into each
	 * mark, because marks are visible on the whole database server
	 */
	private record Marking(MarkStatements sql, String mark, String scope) {

		/**
		 * Returns a shard's mark: a hash of 48 bits, which is the same on all instances.
		 */
		long markOf(Shard shard, boolean ofJob) {
			String name = this.scope + "\n" + ManagedShard.of(shard).fencedService() + "\n" + shard.id() + "\n" + ofJob;
			return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)).getMostSignificantBits() >>> 16;
		}

	}

}
