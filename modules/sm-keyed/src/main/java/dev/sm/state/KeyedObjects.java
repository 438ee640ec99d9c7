package dev.sm.state;

import java.util.function.Function;

import dev.sm.shard.ShardNotHeldException;
import org.jspecify.annotations.Nullable;

/**
 * One live object for each key, such as a room or a device's session. It exists only in
 * the memory of the key's owner, is made at its first use, and is used by one thread at a
 * time. {@link KeyedStates#live} declares it.
 * <p>
 * An object is dropped, and closed if it is {@link AutoCloseable},
 * <ul>
 * <li>when it has been idle, with no open stream or future of a keyed method of its key,
 * <li>when its shard leaves this instance, and
 * <li>when state that it may have copied is out of date: after a database's failover,
 * when the write of a durable value of its key fails, or when a transaction that has used
 * the object rolls such a write back. A rollback to a savepoint after such a write drops
 * all objects of the key.
 * </ul>
 * The streams of its key then end as in a handoff, and the next use makes a new object. A
 * crash closes nothing, so keep what must last in a {@link KeyedState}.
 * <p>
 * An object's {@code close()} may send messages, and may update its key's state unless
 * the object is out of date or its shard was lost. If it calls a keyed method, that call
 * throws an {@link IllegalStateException}.
 * <p>
 * sm calls {@code close()} once, after the current action, and logs its exception. This
 * instance creates no new object for the key before the close has ended. In a handoff,
 * the close runs after {@code @OnShardDrop}, and the next owner waits for it for up to
 * {@code sm.shards.handler-timeout}. If the instance has lost its session, the next owner
 * may already have started. Closes that hang in the database can take all connections, so
 * that a shutdown loses its last write-behind updates.
 * <p>
 * The key's streams and futures are cancelled before the object is closed. The caller of
 * such a future gets an {@link dev.sm.call.OutcomeUnknownException}, unless the call is
 * idempotent and is retried. Thread-safe.
 *
 * @param <T> the type of the objects
 */
public interface KeyedObjects<T> {

	/**
	 * Runs an action with the object of a key, on this thread, after the actions that
	 * came before it. Like a state, it works only on a thread that runs for the key's
	 * shard. The action may use states, and may invoke its own object again. Neither an
	 * exception nor a rollback undoes what it has done to the object.
	 * <p>
	 * The callbacks of a keyed method's {@code Flux} run on Reactor's shared
	 * {@code boundedElastic} threads. If the factory is slow, invoke the object once in
	 * the keyed method itself, before you return the {@code Flux}.
	 * @param <R> the type of the result
	 * @param key the key
	 * @param action gets the object, and must not keep or return it
	 * @return what the action returns
	 * @throws IllegalStateException if the thread does not run for the key's shard, or is
	 * inside a change of a state, or if the object stays busy for 30 seconds (5 in a
	 * transaction)
	 * @throws ShardNotHeldException if the shard has left this instance
	 * @throws org.springframework.dao.TransientDataAccessResourceException if the
	 * application has states, and sm could not check their database for as long as the
	 * pool's timeout (3 seconds in a transaction)
	 */
	<R extends @Nullable Object> R invoke(String key, Function<? super T, R> action);

}
