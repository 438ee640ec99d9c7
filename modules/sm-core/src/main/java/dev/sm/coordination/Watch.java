package dev.sm.coordination;

/**
 * Handle of a watch, which ends it.
 */
public interface Watch extends AutoCloseable {

	/**
	 * Ends the watch. Afterwards the listener is not called again, except by a call that
	 * was already in progress.
	 */
	@Override
	void close();

}
