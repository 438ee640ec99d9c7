package dev.sm.system.ledger;

import java.util.EnumSet;
import java.util.Set;

/** What can happen to a {@link Cluster}. */
enum Fault {

	KILL, PAUSE, ROLLING_RESTART,

	/** A rolling restart that changes the number of shards. */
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

	/**
	 * A rolling restart from an earlier sm to the present one, or back. The tables are
	 * upgraded first, and stay so.
	 */
	RELEASE_CHANGE;

	/** The faults that need no control of the database server. */
	static final Set<Fault> OF_INSTANCES = EnumSet.of(KILL, PAUSE, ROLLING_RESTART, RESHARDING, BROKEN_CONNECTIONS,
			RELEASE_CHANGE);

	/**
	 * Whether instances stop in order, so that no call may fail and no update be lost.
	 */
	boolean isPlanned() {
		return this == ROLLING_RESTART || this == RESHARDING || this == RELEASE_CHANGE;
	}

}
