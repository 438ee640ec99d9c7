package dev.sm.state;

import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;

import org.jspecify.annotations.Nullable;

/**
 * Updates the rows of one of the application's own tables, many times faster than row
 * locks if a row is busy. The concurrent callers of a row share one transaction, which
 * locks the row, runs their changes in turn, and writes the row once.
 *
 * <pre>
 * &#64;Service
 * class Accounts {
 *
 *     record Balance(long credits) {
 *     }
 *
 *     private final KeyedRows&lt;Balance&gt; balances;
 *
 *     Accounts(KeyedStates states) {
 *         this.balances = states.rows("account", "id", Balance.class);
 *     }
 *
 *     Balance add(&#64;ShardKey String account, long credits) {
 *         return this.balances.update(account, (old) -&gt; new Balance(old.credits() + credits));
 *     }
 *
 * }
 * </pre>
 *
 * Nothing of a row is cached, so SQL and JPA may read and write the table at any time.
 * Use them to insert, query and delete rows. Like those of a {@link KeyedState}, the
 * methods work only in code that sm runs for the shard of the key, such as a method with
 * {@code @ShardKey}. A failure of the database is one of Spring's
 * {@code DataAccessException}s. Thread-safe.
 *
 * @param <V> the record whose components are the columns that sm reads and writes
 * @see KeyedStates#rows
 */
public interface KeyedRows<V> {

	/**
	 * Changes a row. The change runs on the caller's thread, and the messages and timers
	 * that it writes to an inbox commit with the row. If it throws an exception, nothing
	 * of it is written, and only its caller gets that exception.
	 * <p>
	 * In a transaction, the row is locked and written in that transaction. Otherwise the
	 * update shares a transaction with the concurrent updates of its row, and returns
	 * after the commit. An interrupt does not end this wait. The change then runs outside
	 * of that transaction, may see a value that has not committed yet, and runs a second
	 * time if the database rejects the shared write. So it must have no other effects.
	 * Constraints and triggers see only the last value of a shared transaction.
	 * @param key the value of the key column as a text
	 * @param change gets the current value, and returns the new one
	 * @return the new value, with its new version if it has one
	 * @throws org.springframework.dao.EmptyResultDataAccessException if there is no such
	 * row; the change has not run
	 * @throws IllegalArgumentException if the new value is {@code null}, or has another
	 * key; nothing was changed
	 * @throws IllegalStateException if the change updates a row or a state, or calls a
	 * keyed method; nothing was changed
	 * @throws org.springframework.dao.TransientDataAccessException if the row stays
	 * locked, or the changes of a shared transaction do not return, for 30 seconds
	 */
	V update(String key, UnaryOperator<V> change);

	/**
	 * Runs a change that gives an answer. This is an {@link #update update} in all other
	 * respects. The row is written only if the change calls {@code setValue}.
	 * @param <R> the type of the answer
	 * @param key the value of the key column as a text
	 * @param change gets an entry with the current value, which is valid only until the
	 * change returns
	 * @return what the change has returned
	 */
	<R extends @Nullable Object> R invoke(String key, Function<Map.Entry<String, V>, R> change);

	/**
	 * Runs a change for a request that may be retried. This is an {@link #invoke invoke}
	 * that commits at most once for each row and request id, as described for
	 * {@link KeyedState#invokeOnce}. A retry gets the stored answer, even if the row has
	 * been deleted since.
	 * @param <R> the type of the answer
	 * @param key the value of the key column as a text
	 * @param requestId the id that the client has chosen for the request
	 * @param fingerprint names the operation and its arguments, such as
	 * {@code "charge 500"}. It must be the same in every retry
	 * @param answerType the class of the answer, which is stored as JSON of at most 64 kB
	 * @param change as for {@link #invoke}
	 * @return the answer as it is read back from its JSON, or {@code null} if the change
	 * has returned {@code null}
	 * @throws RequestIdReusedException if the id has committed with another fingerprint;
	 * nothing was changed
	 * @throws IllegalStateException if this is called in a transaction or inside another
	 * change; this call has changed nothing
	 */
	<R extends @Nullable Object> R invokeOnce(String key, String requestId, String fingerprint, Class<R> answerType,
			Function<Map.Entry<String, V>, R> change);

}
