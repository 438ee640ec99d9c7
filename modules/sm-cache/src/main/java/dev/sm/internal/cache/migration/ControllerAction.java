package dev.sm.internal.cache.migration;

import java.util.Set;

import dev.sm.coordination.Transaction;

/**
 * What {@link MigrationStateMachine} asks {@link MigrationExecutor} to do.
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

	/** The work that a job does on the nodes. */
	enum Kind {

		/** Write the record of a stable pool to every node. */
		RECORDS,

		/** Remove leftovers of the last migration. */
		SWEEP,

		/**
		 * Remove outdated keys from the new nodes, and write the id of the migration to
		 * the records.
		 */
		PURGE,

		/**
		 * Close the connections of instances that have not confirmed, and give every node
		 * the highest epoch of each shard.
		 */
		OPEN,

		/** Write to the records that keys move. */
		RUN,

		/** Move all keys to their new nodes. */
		COPY,

		/**
		 * Write to the records of the old nodes that they must redirect every moving key,
		 * even if they still have a value for it. Then complete the moves in progress.
		 */
		CLOSE,

		/** Write to the records that the migration has ended. */
		FINISH,

		/** Write to the records that the migration was aborted. */
		CANCEL,

		/**
		 * Prepare a reversal: make all nodes reject commands for moving keys, and
		 * complete the moves that were under way.
		 */
		SETTLE

	}

}
