package dev.sm.shard;

import org.jspecify.annotations.Nullable;

/**
 * A piece of work that this instance owns, such as one device or a part of all users. The
 * object stands for one period of ownership, which its {@linkplain #epoch() epoch}
 * numbers. If the instance loses the shard and gets it again, it receives a new object
 * with a higher epoch, and the old one is never {@linkplain #held() held} again.
 * Implementations are thread-safe.
 */
public interface Shard {

	/**
	 * Returns the id of the shard within its service.
	 * @return the id
	 */
	String id();

	/**
	 * Returns the service, that is the named set of shards, that the shard belongs to.
	 * @return the name of the service
	 */
	String service();

	/**
	 * Returns the text that the shard's {@link ShardSpec} passes to its owner, such as an
	 * address to connect to. It never changes: if the spec gets another task, sm
	 * {@linkplain #restart() restarts} the shard.
	 * @return the text, or {@code null} if there is none
	 */
	@Nullable String task();

	/**
	 * Returns the number of this ownership, which is larger than that of every earlier
	 * owner. Use it as a fencing token: send it with each write, and let the receiver
	 * refuse a number below the highest that it has seen. Then a former owner cannot
	 * overwrite the work of the next one. An add that is repeated after a failure keeps
	 * its epoch.
	 * @return the epoch; 0 in an {@code @OnShardPrepare} method
	 */
	long epoch();

	/**
	 * Returns whether this instance still owns the shard. That can change right after the
	 * check, for example during a long garbage collection. So if only the owner may do
	 * something, let the system in which it takes effect check the {@link #epoch()}, as
	 * {@code FencedTransactions} do for your database.
	 * @return whether it is held
	 */
	boolean held();

	/**
	 * Throws an exception unless the shard is held.
	 * @throws ShardNotHeldException if it is not held
	 */
	default void requireHeld() {
		if (!held()) {
			throw new ShardNotHeldException(service(), id(), epoch());
		}
	}

	/**
	 * Asks sm to drop the shard and add it again with a higher epoch, for example because
	 * its connection has broken. As in a handoff, the drop waits for the shard's running
	 * add, jobs and calls. If the shard is restarted again within ten seconds of its add,
	 * it pauses before the next add, for at most ten seconds. The restart does not wait
	 * for a run that is past its job's timeout, but that job pauses until the run has
	 * returned. The new epoch comes from the coordination store, so the store must be
	 * available.
	 * <p>
	 * Returns immediately, and may be called on any thread. Does nothing if this
	 * ownership is ending or has ended, so a connection may call it whenever it closes.
	 * The default does nothing either, which suits a shard that you implement for a test.
	 */
	default void restart() {
	}

}
