package dev.sm.transaction;

import java.util.concurrent.Callable;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Fenced transactions, which commit only if a shard is still owned at the epoch of the
 * given {@link Shard}. Otherwise they roll back with
 * {@link dev.sm.shard.ShardNotHeldException}. So an owner that was paused or partitioned
 * can never overwrite data of the next owner.
 * <p>
 * They work with all libraries that support Spring's transactions: JPA, JDBC, MyBatis,
 * jOOQ. Thread-safe.
 */
public interface FencedTransactions {

	/**
	 * Runs work in a new transaction for a shard, or in the current one, which then also
	 * commits only for the owner.
	 * @param shard the shard that the handler received
	 * @param work the work to do in the transaction
	 * @throws dev.sm.shard.ShardNotHeldException if this participant no longer owns the
	 * shard
	 */
	default void run(Shard shard, Runnable work) {
		call(shard, () -> {
			work.run();
			return null;
		});
	}

	/**
	 * Calls work in a new transaction for a shard, or in the current one, which then also
	 * commits only for the owner.
	 * @param <T> the type of the result
	 * @param shard the shard that the handler received
	 * @param work the work to do in the transaction
	 * @return the result of the work
	 * @throws dev.sm.shard.ShardNotHeldException if this participant no longer owns the
	 * shard
	 * @throws java.lang.reflect.UndeclaredThrowableException if the work throws a checked
	 * exception; the transaction rolls back
	 */
	<T extends @Nullable Object> T call(Shard shard, Callable<T> work);

	/**
	 * Binds the current transaction to a shard, so that it commits only if the shard is
	 * still owned. For methods with {@code @Transactional}.
	 * @param shard the shard that the handler received
	 * @throws dev.sm.shard.ShardNotHeldException if this participant no longer owns the
	 * shard
	 * @throws org.springframework.transaction.IllegalTransactionStateException if there
	 * is no current transaction of this database
	 */
	void join(Shard shard);

}
