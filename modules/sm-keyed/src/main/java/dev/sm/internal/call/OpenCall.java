package dev.sm.internal.call;

import java.util.Map;

import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.OpenResults.OpenResult;
import dev.sm.internal.ownership.Permits.Permit;

/**
 * The owner's side of a call whose stream or future may outlast its method.
 *
 * @param context the caller's user and thread-local values
 */
record OpenCall(KeyedMethod method, String key, Permit permit, OpenResult result, Map<String, String> context,
		CallContext carried) {

	/**
	 * Opens a call before its method runs. If that came afterwards, the live object that
	 * the method has used could close in between, and nobody would end the result.
	 */
	static OpenCall open(KeyedMethod method, String key, Permit permit, CallContext carried) {
		Map<String, String> context = carried.capture();
		return new OpenCall(method, key, permit, ManagedShard.of(permit.shard()).openResults().open(key), context,
				carried);
	}

	/**
	 * Whether the shard and the key's live objects are still those that the method saw.
	 */
	boolean isValid() {
		return this.permit.isValid() && !this.result.cutOff().isDone();
	}

	void cutOffIfShardLeft() {
		if (!this.permit.isValid()) {
			this.result.cutOff().complete(true);
		}
	}

	/**
	 * Runs a task on a pool's thread, with the shard and the context that the method had.
	 */
	void run(Runnable task) {
		this.carried.restore(this.context);
		try {
			this.result.runFor(this.permit.shard(), task);
		}
		finally {
			this.carried.restore(Map.of());
		}
	}

	/**
	 * Cancels the stream or future, which runs the application's callbacks, and may
	 * block.
	 */
	void close(Runnable cancel) {
		try {
			this.result.markEnded();
			cutOffIfShardLeft();
			run(cancel);
		}
		finally {
			this.result.close();
		}
	}

}
