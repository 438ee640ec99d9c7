package dev.sm.internal.storage;

import dev.sm.storage.NodeCommand;

/** Rules for sending a command again on a new connection. */
public final class Resending {

	/**
	 * The maximum number of times that a command is sent again. There must be a limit,
	 * because the command itself may be why the server closes the connection.
	 */
	public static final int MAX_TIMES = 2;

	private Resending() {
	}

	/** Whether a command leaves the same data behind if it is executed twice. */
	public static boolean isIdempotent(NodeCommand<?> command) {
		return !command.writes() || command instanceof NodeCommand.Put || command instanceof NodeCommand.Delete
				|| command instanceof NodeCommand.Expire || command instanceof NodeCommand.RaiseFence;
	}

}
