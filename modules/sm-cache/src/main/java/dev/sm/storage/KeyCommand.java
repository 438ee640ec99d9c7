package dev.sm.storage;

/**
 * Command that reads or writes the values of keys. Every type of node supports these,
 * also as an {@linkplain MigrationCommand.Operation operation} on a key that is moving.
 *
 * @param <R> the type of the response
 */
public sealed interface KeyCommand<R> extends NodeCommand<R>
		permits NodeCommand.Get, NodeCommand.GetWithTtl, NodeCommand.Put, NodeCommand.PutIfAbsent, NodeCommand.Delete,
		NodeCommand.Increment, NodeCommand.Expire, NodeCommand.Replace {

	/**
	 * Calls the method of a visitor that takes this command.
	 * @param visitor the visitor
	 * @param <T> the type of the result
	 * @param <X> the type of the exception that a method may throw
	 * @return what that method returns
	 * @throws X if that method throws it
	 */
	<T, X extends Exception> T accept(KeyVisitor<T, X> visitor) throws X;

	@Override
	default <T, X extends Exception> T accept(Visitor<T, X> visitor) throws X {
		return accept((KeyVisitor<T, X>) visitor);
	}

	/**
	 * Function with one method for each command on keys.
	 *
	 * @param <T> the type of the result
	 * @param <X> the type of the exception that a method may throw
	 */
	interface KeyVisitor<T, X extends Exception> {

		T get(Get command) throws X;

		T getWithTtl(GetWithTtl command) throws X;

		T put(Put command) throws X;

		T putIfAbsent(PutIfAbsent command) throws X;

		T delete(Delete command) throws X;

		T increment(Increment command) throws X;

		T expire(Expire command) throws X;

		T replace(Replace command) throws X;

	}

}
