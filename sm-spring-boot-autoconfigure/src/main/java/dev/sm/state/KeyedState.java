package dev.sm.state;

import java.util.function.UnaryOperator;

import dev.sm.shard.ShardNotHeldException;
import org.jspecify.annotations.Nullable;

/**
 * One value for each key, on the instance that owns the key. A key belongs to the fixed
 * shard that {@code @ShardKey} gives it. Keys differ when their characters differ. Values
 * are immutable: a change returns a new one. Thread-safe.
 *
 * @param <V> the type of the values
 * @see KeyedStates
 */
public interface KeyedState<V> {

	/**
	 * Returns the value of a key. Does not wait for an update that is under way.
	 * @param key the key
	 * @return its value, or {@code null} if it has none
	 * @throws ShardNotHeldException if this instance does not own the key
	 */
	@Nullable V get(String key);

	/**
	 * Changes the value of a key. The changes of one key run one at a time, each on the
	 * thread of its caller and at most once. If the change throws an exception, the value
	 * stays as it was, and the caller gets that exception.
	 * <p>
	 * A change may update other keys. To commit durable ones together, use a transaction.
	 * Otherwise they may or may not stay if the change then fails.
	 * @param key the key
	 * @param change gets the current value, or {@code null} if there is none, and returns
	 * the new one, or {@code null} to remove it
	 * @return the new value
	 * @throws ShardNotHeldException if this instance does not own the key, or has given
	 * it up while the change ran; nothing was changed
	 * @throws IllegalArgumentException if the new value would not come back equal from
	 * JSON; nothing was changed
	 * @throws IllegalStateException if a change updates its own key, or if the key stays
	 * busy with another update; nothing was changed
	 */
	@Nullable V update(String key, UnaryOperator<@Nullable V> change);

	/**
	 * Removes the value of a key, if it has one. This is an {@link #update update} that
	 * does not read the value, so it also removes one that this release cannot read.
	 * @param key the key
	 * @throws ShardNotHeldException if this instance does not own the key; nothing was
	 * changed
	 * @throws IllegalStateException if a change removes its own key, or if the key stays
	 * busy with an update; nothing was changed
	 */
	default void remove(String key) {
		update(key, (value) -> null);
	}

}
