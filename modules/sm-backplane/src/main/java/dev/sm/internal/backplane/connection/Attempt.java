package dev.sm.internal.backplane.connection;

/**
 * A command on its way to one connection.
 *
 * @param number unique at the calling instance. A command that is routed again gets a new
 * one, because a repeated result of its first attempt would otherwise send it twice
 * @param connection the connection's number at its instance
 */
record Attempt(long number, long connection, ClientCommand command) {

	Result result(Result.Status status, String text) {
		return new Result(this.number, status, text, this.command.deadlineNanos());
	}

}
