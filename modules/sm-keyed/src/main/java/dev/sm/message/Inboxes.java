package dev.sm.message;

import java.util.List;

import org.springframework.util.function.ThrowingConsumer;

/**
 * The bean that declares {@linkplain Inbox inboxes}, which deliver messages and timers
 * for a key to a listener. For an application event, {@link InboxListener} is shorter.
 * Declare them in a constructor or a {@code @Bean} method, so that a mistake fails the
 * start. Their messages are kept in the application's database, which must be PostgreSQL,
 * MySQL, MariaDB or H2.
 * <p>
 * A listener runs on the instance that owns the key, on a thread of sm, and may use the
 * state of that key. It handles one message or timer of a key at a time. If it throws, it
 * gets the message again after a second, and then after pauses that grow to five minutes,
 * until it returns or an operator discards the message. Later messages of that key wait
 * meanwhile. With a {@link RetryLaterException}, the listener chooses the pause.
 * Listeners run only after the application has started, and then also get the timers that
 * became due while all instances were down.
 * <p>
 * The transactions of listeners, keyed methods and jobs together leave one connection of
 * the pool free. A transaction that does not get its turn within the pool's timeout fails
 * with a {@code CannotCreateTransactionException}. A listener then gets its message
 * again, even if it catches the exception, and this counts as no attempt.
 * <p>
 * A name has 1 to 100 letters, digits, dots, hyphens and underscores. It identifies the
 * messages on all instances and in all versions of the application. An invalid name, or
 * one that is declared twice, throws an {@link IllegalArgumentException}. Thread-safe.
 */
public interface Inboxes {

	/**
	 * Declares an inbox whose listener runs in one transaction with the removal of its
	 * message. So what it writes to the database counts once, including durable state and
	 * further messages. Any other effect can happen twice. The transaction has the
	 * default attributes, and belongs to the primary transaction manager.
	 * @param <M> the type of the messages
	 * @param name the name of the inbox
	 * @param type the class of the messages, which are stored as JSON
	 * @param listener handles a message or a timer
	 * @return the inbox
	 */
	<M> Inbox<M> transactional(String name, Class<M> type, ThrowingConsumer<Delivery<M>> listener);

	/**
	 * Declares a {@linkplain #transactional transactional} inbox whose listener gets up
	 * to 100 waiting messages and due timers in one transaction. They may be for several
	 * keys of one shard, and those of a key are in their order. All were sent with equal
	 * values of the {@code ThreadLocalAccessor} beans. No message waits for a batch to
	 * fill. If the transaction of a batch fails, the listener gets those messages again
	 * one by one, and only such a failure counts as an attempt. All timers in a list have
	 * fired: if the listener cancels one of them, it gets {@code false}, and if it sets
	 * one, that is a new timer.
	 * @param <M> the type of the messages
	 * @param name the name of the inbox
	 * @param type the class of the messages, which are stored as JSON
	 * @param listener handles an unmodifiable list of 1 to 100 messages and timers
	 * @return the inbox
	 */
	<M> Inbox<M> batched(String name, Class<M> type, ThrowingConsumer<List<Delivery<M>>> listener);

	/**
	 * Declares an inbox whose listener runs without a transaction, for mail and remote
	 * calls. The message is removed after the listener has returned, so a crash in
	 * between delivers it again. The receiver can tell that by {@link Delivery#id()}.
	 * @param <M> the type of the messages
	 * @param name the name of the inbox
	 * @param type the class of the messages, which are stored as JSON
	 * @param listener handles a message or a timer
	 * @return the inbox
	 */
	<M> Inbox<M> atLeastOnce(String name, Class<M> type, ThrowingConsumer<Delivery<M>> listener);

}
