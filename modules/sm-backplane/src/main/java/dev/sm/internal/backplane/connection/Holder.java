package dev.sm.internal.backplane.connection;

import java.util.function.Consumer;

/** An instance that holds connections: this one, or another. */
interface Holder {

	Location locate(String key);

	/**
	 * Queues a command for its connection.
	 * @param caller gets a result that is found on this instance, perhaps immediately
	 */
	void submit(Attempt attempt, Consumer<Result> caller);

}
