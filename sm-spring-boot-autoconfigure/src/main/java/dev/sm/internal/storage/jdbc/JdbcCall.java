package dev.sm.internal.storage.jdbc;

import java.util.concurrent.CompletableFuture;

import dev.sm.internal.storage.Resending;
import dev.sm.storage.NodeCommand;

/**
 * Command in progress with its future response. Once the future has completed, for
 * whatever reason, the command is no longer committed.
 */
final class JdbcCall<R> extends CompletableFuture<R> {

	private final NodeCommand<R> command;

	private int attempts;

	private int resent;

	private boolean mayBeCommitted;

	JdbcCall(NodeCommand<R> command) {
		this.command = command;
	}

	NodeCommand<R> command() {
		return this.command;
	}

	/** Counts a failed attempt, and returns their number. */
	int attempt() {
		return ++this.attempts;
	}

	/** Records that an attempt failed during or after its commit. */
	void mayBeCommitted() {
		this.mayBeCommitted = true;
	}

	/** Whether to execute the command on another connection, which is then counted. */
	boolean resend() {
		return (!this.mayBeCommitted || Resending.isIdempotent(this.command)) && this.resent++ < Resending.MAX_TIMES;
	}

	@SuppressWarnings("unchecked")
	void succeed(Object result) {
		complete((R) result);
	}

}
