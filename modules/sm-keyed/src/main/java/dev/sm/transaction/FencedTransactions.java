package dev.sm.transaction;

import java.util.concurrent.Callable;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Runs transactions that commit only if this instance has owned a {@link Shard} without a
 * break since it received it. An instance that was paused or cut off from the network can
 * lose a shard without noticing. Its transaction then rolls back with
 * {@link dev.sm.shard.ShardNotHeldException}, so it cannot overwrite data of the next
 * owner. This is called <em>fencing</em>. A transaction during which its thread is
 * interrupted, as by a job's timeout, rolls back with
 * {@link java.util.concurrent.CancellationException}.
 * <p>
 * They work with all libraries that support Spring's transactions: JPA, JDBC, MyBatis,
 * jOOQ. The check runs on the transaction's own connection, so it follows a routing data
 * source. It covers that transaction only: work that suspends it ({@code REQUIRES_NEW},
 * {@code NOT_SUPPORTED}), or writes to another data source or on another thread, needs a
 * fenced transaction of its own. Thread-safe.
 */
public interface FencedTransactions {

	/**
	 * Runs work in a new transaction for a shard, or in the current one, which then also
	 * commits only for the owner.
	 * @param shard the shard that sm has passed to your handler, job or keyed method
	 * @param work the work to do in the transaction
	 * @throws dev.sm.shard.ShardNotHeldException if this instance no longer owns the
	 * shard
	 */
	default void run(Shard shard, Runnable work) {
		call(shard, () -> {
			work.run();
			return null;
		});
	}

	/**
	 * Runs work as {@link #run} does, and returns its result.
	 * @param <T> the type of the result
	 * @param shard the shard that sm has passed to your handler, job or keyed method
	 * @param work the work to do in the transaction
	 * @return the result of the work
	 * @throws dev.sm.shard.ShardNotHeldException if this instance no longer owns the
	 * shard
	 * @throws java.lang.reflect.UndeclaredThrowableException if the work throws a checked
	 * exception; the transaction rolls back
	 */
	<T extends @Nullable Object> T call(Shard shard, Callable<T> work);

	/**
	 * Binds the current transaction to a shard, so that it commits only if the shard is
	 * still owned. Call it in a {@code @Transactional} method. It works with any
	 * transaction manager bean that has a data source. If several managers have a current
	 * transaction, it binds each of them.
	 * @param shard the shard that sm has passed to your handler, job or keyed method
	 * @throws dev.sm.shard.ShardNotHeldException if this instance no longer owns the
	 * shard
	 * @throws IllegalStateException if there is no current transaction of such a manager
	 */
	void join(Shard shard);

}
