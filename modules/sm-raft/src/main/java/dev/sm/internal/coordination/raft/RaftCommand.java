package dev.sm.internal.coordination.raft;

import dev.sm.coordination.Transaction;

/**
 * Command in the replicated log.
 */
sealed interface RaftCommand {

	/**
	 * Command that opens a session, without effect if it is open already.
	 *
	 * @param id the id that the client has generated
	 */
	record Open(String id, long ttlNanos) implements RaftCommand {

	}

	/** Command that renews a session. */
	record Renew(String id) implements RaftCommand {

	}

	/** Command that ends a session. */
	record Close(String id) implements RaftCommand {

	}

	/**
	 * Command that applies a transaction, only once even if it is sent several times.
	 *
	 * @param client identifies one run of the client
	 * @param number the number of the request in this run
	 * @param floor the client no longer waits for requests below this number
	 */
	record Commit(long client, long number, long floor, Transaction transaction) implements RaftCommand {

	}

	/** Command that advances the time, and returns its own log index. */
	record Tick() implements RaftCommand {

	}

}
