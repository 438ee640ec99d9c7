package dev.sm.state;

import java.time.Duration;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;

import org.springframework.core.ParameterizedTypeReference;

/**
 * The bean that declares {@linkplain KeyedState keyed states}, which hold a value for
 * each key. Declare them in a constructor or a {@code @Bean} method, so that a mistake
 * fails the start. They are kept in the application's database. An application without
 * one keeps them in its JVM, and can then have only one instance.
 * <p>
 * A name has 1 to 100 letters, digits, dots, hyphens and underscores. Together with the
 * name of the service ({@code sm.service}), it identifies the values on all instances and
 * in all versions of the application, even if you switch between {@code durable} and
 * {@code writeBehind}. Declaring it again in the same way returns the same state. An
 * invalid name, or a second declaration that differs, throws an
 * {@link IllegalArgumentException}. Thread-safe.
 */
public interface KeyedStates {

	/**
	 * Declares a state that writes each update to the database before it returns, so that
	 * no crash loses one. An update joins a transaction that is under way, and others see
	 * it after the commit.
	 * @param <V> the type of the values
	 * @param name the name of the state
	 * @param type the class of the values
	 * @return the state
	 */
	default <V> KeyedState<V> durable(String name, Class<V> type) {
		return durable(name, type, null);
	}

	/**
	 * Declares a {@linkplain #durable(String, Class) state} whose values expire.
	 * @param <V> the type of the values
	 * @param name the name of the state
	 * @param type the class of the values
	 * @param timeToLive how long a value lives after its last update, 1 ms or more;
	 * {@code null} for ever
	 * @return the state
	 */
	default <V> KeyedState<V> durable(String name, Class<V> type, @Nullable Duration timeToLive) {
		return durable(name, ParameterizedTypeReference.<V>forType(type), timeToLive);
	}

	/**
	 * Declares a {@linkplain #durable(String, Class) state} of a generic type, such as a
	 * list.
	 * @param <V> the type of the values
	 * @param name the name of the state
	 * @param type the type of the values
	 * @return the state
	 */
	default <V> KeyedState<V> durable(String name, ParameterizedTypeReference<V> type) {
		return durable(name, type, null);
	}

	/**
	 * Declares a {@linkplain #durable(String, Class) state} of a generic type, whose
	 * values expire.
	 * @param <V> the type of the values
	 * @param name the name of the state
	 * @param type the type of the values
	 * @param timeToLive how long a value lives after its last update, 1 ms or more;
	 * {@code null} for ever
	 * @return the state
	 */
	<V> KeyedState<V> durable(String name, ParameterizedTypeReference<V> type, @Nullable Duration timeToLive);

	/**
	 * Declares a state whose updates change memory, and reach the database about a second
	 * later. Nothing is lost in a restart, or when a key moves to another instance. A
	 * crash loses the last two seconds at most, because updates wait or fail while the
	 * database is further behind. Updates join no transaction, so a rollback does not
	 * undo them.
	 * @param <V> the type of the values
	 * @param name the name of the state
	 * @param type the class of the values
	 * @return the state
	 */
	default <V> KeyedState<V> writeBehind(String name, Class<V> type) {
		return writeBehind(name, type, null);
	}

	/**
	 * Declares a {@linkplain #writeBehind(String, Class) state} whose values expire.
	 * @param <V> the type of the values
	 * @param name the name of the state
	 * @param type the class of the values
	 * @param timeToLive how long a value lives after its last update, 1 ms or more;
	 * {@code null} for ever
	 * @return the state
	 */
	default <V> KeyedState<V> writeBehind(String name, Class<V> type, @Nullable Duration timeToLive) {
		return writeBehind(name, ParameterizedTypeReference.<V>forType(type), timeToLive);
	}

	/**
	 * Declares a {@linkplain #writeBehind(String, Class) state} of a generic type, such
	 * as a list.
	 * @param <V> the type of the values
	 * @param name the name of the state
	 * @param type the type of the values
	 * @return the state
	 */
	default <V> KeyedState<V> writeBehind(String name, ParameterizedTypeReference<V> type) {
		return writeBehind(name, type, null);
	}

	/**
	 * Declares a {@linkplain #writeBehind(String, Class) state} of a generic type, whose
	 * values expire.
	 * @param <V> the type of the values
	 * @param name the name of the state
	 * @param type the type of the values
	 * @param timeToLive how long a value lives after its last update, 1 ms or more;
	 * {@code null} for ever
	 * @return the state
	 */
	<V> KeyedState<V> writeBehind(String name, ParameterizedTypeReference<V> type, @Nullable Duration timeToLive);

	/**
	 * Declares {@linkplain KeyedObjects live objects}, one for each key that is in use.
	 * They are never stored, and need no database. Declare a name once, and share the
	 * result, because a declaration with another factory object counts as different.
	 * @param <T> the type of the objects
	 * @param name the name of the objects, which a state may have too
	 * @param factory gets a key, and makes its object. It may read the key's state. If it
	 * throws, that use fails, and the next one tries again
	 * @param idleTimeout how long an object stays after its last action, and after the
	 * last stream or future of its key; 1 ms or more
	 * @return the objects
	 */
	<T> KeyedObjects<T> live(String name, Function<String, T> factory, Duration idleTimeout);

	/**
	 * Declares {@linkplain KeyedRows updates of the rows} of one of the application's own
	 * tables. Use them for a value that is busy and also queried.
	 * <p>
	 * Each component of the record stands for the column of that name in snake case, and
	 * no other column is written. It may be a number, a text, a boolean, an enum, a UUID,
	 * or a date or time of {@code java.time}. A whole number with {@code @Version}, of
	 * Jakarta Persistence or Spring Data, is raised with each change. The version that a
	 * change passes is ignored. A {@code LocalDateTime} is stored as it is.
	 * <p>
	 * The application fails to start if the table or a column is missing, or if the key
	 * column is not unique. It also fails if a JPA entity of the table has a version that
	 * the record lacks, hides rows with {@code @SQLRestriction} or {@code @SoftDelete},
	 * or converts a value that a component would read unconverted. The last applies to an
	 * {@code AttributeConverter}, to {@code @EnumeratedValue}, and to a
	 * {@code LocalDateTime} that {@code hibernate.jdbc.time_zone} shifts. These checks
	 * run after Flyway and Liquibase.
	 * @param <V> the type of the record
	 * @param table the name of the table, without quotes, and with its schema if needed.
	 * Stored request ids belong to this name and that of the key column. With a schema
	 * for each tenant, each schema has its own ids
	 * @param keyColumn a unique column with whole numbers, texts or UUIDs
	 * @param columns the class of the record
	 * @return the rows
	 * @throws IllegalArgumentException if a name is no identifier, or the class is no
	 * record
	 */
	<V> KeyedRows<V> rows(String table, String keyColumn, Class<V> columns);

	/**
	 * Removes a key's values in all states of the service, its messages and timers in all
	 * inboxes, and its live objects, in one commit. Like an update, it works only in code
	 * that sm runs for the shard of the key, and joins a transaction that is under way.
	 * Call it before you delete your own rows in that transaction.
	 * <p>
	 * A listener that is running for the key can commit no transaction afterwards, and
	 * can no longer use states, rows, live objects or inboxes. If it is an at-least-once
	 * listener, this method first waits up to five seconds for it to return. The live
	 * objects are closed under the same restrictions, even if the transaction rolls back.
	 * The answers of {@code invokeOnce} stay until they expire, so that a late retry does
	 * not count as new. The application's own tables are not touched.
	 * @param key the key
	 * @throws IllegalStateException if this is called inside a change or in a read-only
	 * transaction; nothing was removed
	 */
	void erase(String key);

	/**
	 * Returns the factory for the states of another service, that is another set of
	 * shards than the application's own. If a {@code @ShardIds} method names its shards,
	 * a key is the id of a shard. The value stays when that shard is removed.
	 * @param service the name in its {@code @ShardHandler}
	 * @return the factory
	 * @throws IllegalArgumentException if the application does not take part in it
	 */
	KeyedStates forService(String service);

}
