package dev.sm.backplane;

/**
 * A named kind of {@linkplain Broadcasts broadcast}. Thread-safe.
 * <p>
 * <b>Incubating:</b> any release may change this type.
 *
 * @param <M> the type of the messages
 */
public interface Topic<M> {

	/**
	 * Sends a message to all instances, including this one, and waits for none of them.
	 * In a transaction that is bound to the thread, the message leaves after the commit,
	 * and a rollback discards it. If caches are kept in step, the message of a method
	 * with {@code @CacheEvict} or {@code @CachePut} waits until that method has ended.
	 * <p>
	 * A rollback to a savepoint discards the messages since that savepoint. If the commit
	 * itself fails, the topic has a gap on all instances, because the database may have
	 * committed anyway.
	 * @param message at most 1 MiB as JSON. Later changes to the object are not sent
	 * @throws IllegalArgumentException if the message is too large, or cannot be written
	 * as JSON and read back
	 * @throws IllegalStateException if this instance is shutting down, and has already
	 * told the others which message was its last
	 */
	void publish(M message);

}
