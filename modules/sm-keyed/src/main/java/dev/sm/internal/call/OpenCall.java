package dev.sm.internal.call;

import java.util.Map;

import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.OpenResults.OpenResult;
import dev.sm.internal.ownership.Permits.Permit;

/**
 * The owner's side of a call whose stream or future may outlast its method.
 */
final class OpenCall {

	private final KeyedMethod method;

	private final String key;

	private final Permit permit;

	private final CallContext carried;

	/** The caller's user and thread-local values. */
	private final Map<String, String> context;

	private final OpenResult result;

	/**
	 * Opens a call before its method runs. If that came afterwards, the live object that
	 * the method has used could close in between, and nobody would end the result.
	 */
	OpenCall(KeyedMethod method, String key, Permit permit, CallContext carried) {
		this.method = method;
		this.key = key;
		this.permit = permit;
		this.carried = carried;
		this.context = carried.capture();
		this.result = ManagedShard.of(permit.shard()).openResults().open(key);
	}

	KeyedMethod method() {
		return this.method;
	}

	String key() {
		return this.key;
	}

	Permit permit() {
		return this.permit;
	}

	CallContext carried() {
		return this.carried;
	}

	OpenResult result() {
		return this.result;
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
