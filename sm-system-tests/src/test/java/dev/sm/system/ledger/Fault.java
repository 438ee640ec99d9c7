package dev.sm.system.ledger;

import java.util.EnumSet;
import java.util.Set;

/** What can happen to a {@link Cluster}. */
enum Fault {

	KILL, PAUSE,

	/**
	 * A rolling restart to the next release of the application, or back. The releases
	 * differ in the classes of {@link Cards}. If they also differ in their sm, the tables
	 * are upgraded first, and stay so.
	 */
	RELEASE_CHANGE,

	/**
	 * An instance is paused until its session has ended, while its writes wait for a
	 * connection. They have passed all checks in memory, so only the database can stop
	 * them.
	 */
	PAUSE_WITH_FULL_POOL,

	/** A {@link #RELEASE_CHANGE} that also changes the number of shards. */
	RESHARDING,

	/** Connections to the database break at random points, also in commits. */
	BROKEN_CONNECTIONS,

	/** The database crashes, and recovers all its commits. */
	DATABASE_RESTART,

	READ_ONLY,

	/**
	 * A replica takes over, and open connections stay with the read-only former primary.
	 */
	SWITCHOVER,

	/** The primary crashes, and a replica with all confirmed commits takes over. */
	FAILOVER,

	/** The primary crashes, and a replica that lacks the last seconds takes over. */
	LOSSY_FAILOVER,

	/** Ordinary requests hold all connections of each instance for seven seconds. */
	EXHAUSTED_POOL,

	/** For ten seconds, each answer of the database takes 900 ms. */
	SLOW_DATABASE,

	/** An instance is drained while long listeners and a long job run for its shards. */
	LONG_WORK,

	/**
	 * An inbox whose listeners hang in their transactions gets more keys than the pool
	 * has connections.
	 */
	HANGING_LISTENERS,

	/** A burst of listeners takes one lock in Java, inside and outside transactions. */
	JAVA_LOCK,

	/** Two inboxes get a burst whose listeners each need a second connection. */
	NESTED_QUERIES;

	/** The faults that need control of the database server. */
	static final Set<Fault> OF_SERVER = EnumSet.of(DATABASE_RESTART, READ_ONLY, SWITCHOVER, FAILOVER, LOSSY_FAILOVER);

	/** The faults in which something is slow, and nothing is broken. */
	static final Set<Fault> SLOWDOWNS = EnumSet.of(EXHAUSTED_POOL, SLOW_DATABASE, LONG_WORK, HANGING_LISTENERS,
			JAVA_LOCK, NESTED_QUERIES);

	/**
	 * Whether instances stop in order, so that no call may fail and no update be lost.
	 */
	boolean isPlanned() {
		return this == RESHARDING || this == RELEASE_CHANGE;
	}

	boolean isPause() {
		return this == PAUSE || this == PAUSE_WITH_FULL_POOL;
	}

	/** Whether an owner may lose its session, which is a crash for its shards. */
	boolean mayEndSessions() {
		return !isPlanned() && !SLOWDOWNS.contains(this);
	}

	boolean mayMoveShards() {
		return this == LONG_WORK || !SLOWDOWNS.contains(this);
	}

	boolean mayRefuseCalls() {
		return mayEndSessions() || this == EXHAUSTED_POOL || this == SLOW_DATABASE;
	}

	/** Whether another server process answers afterwards, which might lack commits. */
	boolean replacesDatabase() {
		return OF_SERVER.contains(this) && this != READ_ONLY;
	}

}
