package dev.sm.internal.storage.jdbc;

import java.util.concurrent.CompletableFuture;

import dev.sm.storage.NodeCommand;

/**
 * Command in progress with its future response. Once the future has completed, for
 * whatever reason, the command is no longer committed.
 */
final class JdbcCall<R> extends CompletableFuture<R> {

	private final NodeCommand<R> command;

	private int attempts;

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

	@SuppressWarnings("unchecked")
	void succeed(Object result) {
		complete((R) result);
	}

}
