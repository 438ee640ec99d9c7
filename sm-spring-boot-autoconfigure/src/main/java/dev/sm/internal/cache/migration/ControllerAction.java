package dev.sm.internal.cache.migration;

import java.util.Set;

import dev.sm.coordination.Transaction;

/**
 * Output of the state machine that executes a pool's migrations.
 */
sealed interface ControllerAction {

	/**
	 * Request to commit a transaction, answered with {@link ControllerEvent.CommitEnded}.
	 */
	record Commit(Transaction transaction) implements ControllerAction {

	}

	/**
	 * Request to run a job, answered with {@link ControllerEvent.Done} or
	 * {@link ControllerEvent.Failed}.
	 *
	 * @param keep the names of connections that must not be closed
	 */
	record Job(Kind kind, Phase phase, Set<String> keep) implements ControllerAction {

	}

	/** Request to stop the copying in progress. */
	record StopCopying() implements ControllerAction {

	}

	/** Kind of a job. */
	enum Kind {

		/** Write the record of a stable pool to every node. */
		RECORDS,

		/** Remove leftovers of the last migration. */
		SWEEP,

		/**
		 * Remove leftovers from the new nodes, and write the migration to the records.
		 */
		PURGE,

		/**
		 * Close the connections of instances that have not confirmed, and copy fences.
		 */
		OPEN,

		/** Write to the records that keys move. */
		RUN,

		/** Copy keys. */
		COPY,

		/** Write to the records that the old places are closed. */
		CLOSE,

		/** Write to the records that the migration has ended. */
		FINISH,

		/** Write to the records that the migration was aborted. */
		CANCEL,

		/** Block all writers on all nodes, and activate the marked keys. */
		SETTLE

	}

}
