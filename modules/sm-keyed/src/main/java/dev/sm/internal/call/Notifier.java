package dev.sm.internal.call;

/**
 * Sends one-way notices to the owners of shards. A notice gets no reply and may be lost,
 * so it can only be a hint. Thread-safe.
 */
@FunctionalInterface
public interface Notifier {

	/**
	 * Sends a notice, and returns immediately. It gets lost if the shard has no owner, or
	 * that cannot be reached.
	 * @param notice one line of text
	 */
	void notifyOwner(String service, String shardId, String notice);

}
