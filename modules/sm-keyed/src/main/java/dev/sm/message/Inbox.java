package dev.sm.message;

import java.time.Instant;
import java.util.Collection;
import java.util.Map;

/**
 * Stores messages and timers in your database, and delivers each to a listener on the
 * instance that owns its key. You can use it on any instance and thread. Each method
 * joins the transaction that is under way, and otherwise commits immediately. What the
 * change of a durable state or a row sends or schedules is written with its new value. A
 * transaction that began inside that change is refused with an
 * {@link IllegalStateException}, because it would commit by itself. A failure of the
 * database throws Spring's {@code DataAccessException}. A write in a transaction that is
 * read-only or belongs to another database throws an {@code IllegalStateException}. A
 * message that is sent after the commit, as in a {@code @TransactionalEventListener},
 * commits by itself, and the first one logs a warning.
 * <p>
 * The values of the application's {@code ThreadLocalAccessor} beans, such as a tenant,
 * are stored with each message and timer, and its listener runs with them. Thread-safe.
 *
 * @param <M> the type of the messages
 * @see Inboxes
 */
public interface Inbox<M> {

	/**
	 * Adds a message. The messages of one key are handled in the order in which they were
	 * sent, within a transaction and among transactions that do not overlap.
	 * @param key decides which instance handles the message, as with {@code @ShardKey}
	 * @param message the listener gets a copy from JSON, which must equal it
	 * @throws IllegalArgumentException if the message cannot be written and read back
	 */
	void send(String key, M message);

	/**
	 * Adds many messages in their order, as {@link #send(String, Object)} does, but with
	 * few statements. Without a transaction, they commit together.
	 * @param messages the key and the message of each, such as the entries of a map
	 * @throws IllegalArgumentException if a message cannot be written and read back
	 */
	void sendAll(Collection<? extends Map.Entry<String, ? extends M>> messages);

	/**
	 * Sets the timer of a key that has the empty name, as
	 * {@link #schedule(String, String, Object, Instant)} does.
	 * @param key decides which instance handles the timer
	 * @param message the listener gets a copy from JSON, which must equal it
	 * @param due the timer fires then or later, by the clock of the key's owner;
	 * immediately if that time has passed
	 * @throws IllegalArgumentException if the message cannot be written and read back
	 */
	default void schedule(String key, M message, Instant due) {
		schedule(key, "", message, due);
	}

	/**
	 * Sets a timer, and locks it until the transaction ends. It replaces the key's timer
	 * of the same name. If the transactional listener of that one is running, its
	 * transaction is rolled back. A key may have any number of timers. They fire in the
	 * order of their times, and never while a listener of this inbox runs for that key.
	 * <p>
	 * A listener may set its own timer again. That counts once it has returned, so a
	 * timer whose listener throws comes again. Only a transaction that commits inside an
	 * {@code atLeastOnce} listener replaces the timer earlier. If someone else has
	 * replaced or cancelled the timer meanwhile, that stands.
	 * <p>
	 * On MySQL and MariaDB, concurrent transactions that set and remove the same timers
	 * can deadlock in any order. One of them then fails with a
	 * {@code CannotAcquireLockException}, and can be retried.
	 * @param key decides which instance handles the timer
	 * @param timer any text that tells it from the key's other timers. The listener gets
	 * it as {@link Delivery#timer()}
	 * @param message the listener gets a copy from JSON, which must equal it
	 * @param due the timer fires then or later, by the clock of the key's owner;
	 * immediately if that time has passed
	 * @throws IllegalArgumentException if the message cannot be written and read back
	 */
	void schedule(String key, String timer, M message, Instant due);

	/**
	 * Sets many timers, as {@link #schedule(String, String, Object, Instant)} does, but
	 * with few statements. Without a transaction, they commit together. They are locked
	 * in a fixed order, so you need not sort them.
	 * @param timers the timers. Of several with the same key and name, the last one
	 * counts
	 * @throws IllegalArgumentException if a message cannot be written and read back
	 */
	void scheduleAll(Collection<? extends Timer<? extends M>> timers);

	/**
	 * Removes the timer of a key that has the empty name, as
	 * {@link #cancel(String, String)} does. Its other timers stay.
	 * @param key the key of the timer
	 * @return whether there was such a timer
	 */
	default boolean cancel(String key) {
		return cancel(key, "");
	}

	/**
	 * Removes a timer. The messages of its key stay. If the timer is due, its
	 * transactional listener may run and roll back about once per second for as long as
	 * the caller's transaction stays open.
	 * @param key the key of the timer
	 * @param timer the name that it was scheduled with
	 * @return whether there was such a timer, even if it is overdue. If so, no
	 * transactional listener commits for it. If not, its listener may have committed
	 * since this transaction began
	 * @throws IllegalStateException in the change of a durable state or a row whose
	 * caller has no transaction; use {@link #unschedule(String, String)} there. With a
	 * transaction, the removal is a part of it, even if the change throws
	 */
	boolean cancel(String key, String timer);

	/**
	 * Removes the timer of a key that has the empty name, as
	 * {@link #unschedule(String, String)} does. Its other timers stay.
	 * @param key the key of the timer
	 */
	default void unschedule(String key) {
		unschedule(key, "");
	}

	/**
	 * Removes a timer if there is one. Unlike {@link #cancel(String, String)}, it gives
	 * no answer, and so works in any change of a durable state or a row. The removal then
	 * commits with the new value, and not at all if the change throws.
	 * @param key the key of the timer
	 * @param timer the name that it was scheduled with
	 */
	void unschedule(String key, String timer);

	/**
	 * Removes the timers of many keys that have the empty name, as
	 * {@link #unscheduleAll(Collection, String)} does. Their other timers stay.
	 * @param keys the keys of the timers
	 */
	default void unscheduleAll(Collection<String> keys) {
		unscheduleAll(keys, "");
	}

	/**
	 * Removes a timer of each of many keys, as {@link #unschedule(String, String)} does,
	 * but with few statements. Without a transaction, the removals commit together.
	 * @param keys the keys of the timers
	 * @param timer the name that they were scheduled with
	 */
	void unscheduleAll(Collection<String> keys, String timer);

	/**
	 * Asks the database what a key has in this inbox, at a cost that grows with its
	 * messages and timers.
	 * @param key any key, also one that has never been used
	 * @return its status
	 */
	KeyStatus status(String key);

	/**
	 * Ends the wait of a key's first message and of its timers, after a failure or a
	 * {@link RetryLaterException}. If the listener of that message is running and then
	 * throws, it gets the message again immediately. A timer that is not due yet stays as
	 * it is. In a transaction, all this holds from its commit on. Attempts count on, and
	 * so does the backoff after a further failure.
	 * @param key the key whose listener should try again
	 * @return whether anything was waiting for a retry
	 */
	boolean retryNow(String key);

	/**
	 * A timer for {@link Inbox#scheduleAll(Collection)}.
	 *
	 * @param <M> the type of the message
	 * @param key decides which instance handles the timer
	 * @param name any text that tells it from the key's other timers
	 * @param message the listener gets a copy from JSON, which must equal it
	 * @param due the timer fires then or later
	 */
	record Timer<M>(String key, String name, M message, Instant due) {

		/**
		 * Creates the timer of a key that has the empty name.
		 * @param key decides which instance handles the timer
		 * @param message the listener gets a copy from JSON, which must equal it
		 * @param due the timer fires then or later
		 */
		public Timer(String key, M message, Instant due) {
			this(key, "", message, due);
		}

	}

}
