package dev.sm.internal.state.group;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.SharedStatement;
import dev.sm.internal.concurrent.StatementPermits;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.jdbc.JpaSessions;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.internal.state.table.Sharing;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.core.NestedExceptionUtils;

/**
 * Collects the durable writes that have no transaction into groups, each of which has one
 * commit. While the connection pool is not busy, each write is a group of one.
 * Thread-safe.
 */
public final class SharedWrites {

	/** The shortest timeout that JDBC and MySQL support. */
	private static final int MAX_WAIT_SECONDS = 1;

	private final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(SharedWrites.class));

	/** The groups that are collecting writes, by {@link GroupWriter#queueOf}. */
	private final Map<Object, SharedStatement<KeyWrite, Boolean>> queues = new ConcurrentHashMap<>();

	private final JdbcStateTable table;

	/** Is {@code null} if keys cannot share a statement in this database. */
	private final @Nullable GroupWriter writer;

	private final StatementPermits permits;

	private final LongAdder rejectedGroups;

	/**
	 * @param rejectedGroups counts the groups that the database has rejected. Their
	 * writes are retried, so a fault in a group's SQL would otherwise only show as
	 * slowness
	 */
	public SharedWrites(JdbcStateTable table, StatementPermits permits, LongAdder rejectedGroups) {
		this.table = table;
		this.permits = permits;
		this.rejectedGroups = rejectedGroups;
		this.writer = GroupWriter.of(table, MAX_WAIT_SECONDS);
	}

	/**
	 * Commits a write as part of a group. This thread must have no transaction.
	 * @return {@code false} if nothing of the write was stored. The caller must then
	 * write it in a transaction, which either waits for a lock or reports the reason
	 */
	public boolean commit(StateKey key, Shard shard, Write write) {
		KeyWrite member = new KeyWrite(key, shard, write);
		// A thread that may hold a connection must not wait for a leader that needs one.
		if (this.writer == null || member.bytes > Sharing.MAX_ROW_BYTES || JpaSessions.threadMayHoldConnection()) {
			return !commitGroup(List.of(member)).isEmpty();
		}
		return this.queues.computeIfAbsent(this.writer.queueOf(member), (_) -> newQueue()).write(member, member.bytes);
	}

	private SharedStatement<KeyWrite, Boolean> newQueue() {
		return new SharedStatement<>(this.permits, this.table.packets().batchBytes(),
				(group) -> commitGroup(group)::contains);
	}

	private Set<KeyWrite> commitGroup(List<KeyWrite> group) {
		KeyWrite first = group.getFirst();
		// Every database has a plain statement for a single row, which is the fastest.
		if (group.size() == 1 && first.write.hasOnlyItsRow()) {
			return this.table.replaceAndCommit(first.key, first.write.before(), first.write.after(), first.shard)
					? Set.of(first) : Set.of();
		}
		if (this.writer == null || first.bytes > this.table.packets().batchBytes()) {
			return Set.of();
		}
		try {
			return this.writer.write(group);
		}
		catch (GroupRejectedException ex) {
			recordRejection(group, ex);
			return Set.of();
		}
	}

	/** Leaves out the database's message, because it may quote a key or a value. */
	private void recordRejection(List<KeyWrite> group, GroupRejectedException rejection) {
		SQLException error = Causes.find(rejection, SQLException.class);
		this.rejectedGroups.increment();
		this.logger.atLevel(Level.INFO, "rejected")
			.log("A group of {} durable writes has failed with {}. They are retried separately, which is slower",
					group.size(), (error != null) ? "the SQL state " + error.getSQLState()
							: NestedExceptionUtils.getMostSpecificCause(rejection).getClass().getSimpleName());
	}

}
