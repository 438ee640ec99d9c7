package dev.sm.internal.storage.jdbc;

import java.util.concurrent.CompletableFuture;

import dev.sm.internal.storage.Resending;
import dev.sm.storage.NodeCommand;

/**
 * A command in progress, and the future of its response. Once the future has completed,
 * for example by a timeout, no commit of the command begins. Its attempts run one after
 * another, so the counters need no lock.
 */
final class JdbcCall<R> extends CompletableFuture<R> {

	private final NodeCommand<R> command;

	private int conflicts;

	private int resent;

	private boolean mayBeCommitted;

	JdbcCall(NodeCommand<R> command) {
		this.command = command;
	}

	NodeCommand<R> command() {
		return this.command;
	}

	/** Counts an attempt that ended in a conflict, and returns how many did. */
	int countConflict() {
		return ++this.conflicts;
	}

	/** Records that an attempt failed during or after its commit. */
	void markInDoubt() {
		this.mayBeCommitted = true;
	}

	/**
	 * Returns whether the command may be sent again on another connection, and counts
	 * that. A command that may have committed is sent again only if it is idempotent.
	 * Otherwise an increment could count twice.
	 */
	boolean tryResend() {
		if (this.mayBeCommitted && !Resending.isIdempotent(this.command)) {
			return false;
		}
		this.resent++;
		return this.resent <= Resending.MAX_TIMES;
	}

	@SuppressWarnings("unchecked")
	void succeed(Object result) {
		complete((R) result);
	}

}
