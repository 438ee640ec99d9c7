package dev.sm.internal.ownership;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.manager.ShardManager;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * The callback through which ownership reaches a service's handler. Calls for one shard
 * are ordered and never overlap; calls for different shards run in parallel. A call may
 * take as long as the service's handler timeout, may be interrupted, and may throw.
 */
public interface ShardCallback {

	/** Callback that accepts every shard and does nothing. */
	ShardCallback NONE = new ShardCallback() {
	};

	/**
	 * Returns all shards of the service, if this callback knows them. The controller
	 * calls this method periodically, and {@link ShardManager#refresh()} calls it
	 * immediately.
	 * @return all shards, or {@code null} if the settings and {@link ShardManager#add}
	 * define them
	 * @throws Exception if they are currently unknown; the shards stay unchanged
	 */
	default @Nullable Collection<ShardSpec> shards() throws Exception {
		return null;
	}

	/**
	 * Returns the shards that this participant offers to own. Called at the start. If it
	 * returns any, the shards of the service are those that any live participant offers,
	 * and a shard goes only to a participant that offers it.
	 * @return the offer; {@link Offer#NONE} if the service gets its shards in another way
	 */
	default Offer offered() {
		return Offer.NONE;
	}

	/**
	 * Returns whether {@link #prepare(Shard)} has anything to do. If not, the handoffs of
	 * a large service skip that step. Called once, at the start.
	 */
	default boolean prepares() {
		return false;
	}

	/**
	 * Prepares a shard that this participant will own soon: loads its data, without
	 * acting on it.
	 * @param shard the shard, not held, with epoch 0
	 * @throws Exception if it cannot be prepared; it is added all the same
	 */
	default void prepare(Shard shard) throws Exception {
	}

	/**
	 * Adds a shard, which this participant owns from now on.
	 * @throws Exception if it cannot be added; sm drops it, and adds it again after a
	 * pause
	 */
	default void add(Shard shard) throws Exception {
	}

	/**
	 * Announces a planned drop: a rebalance, move, drain, restart, removal or shutdown.
	 * Must not block. The shard stays held until the stage completes, however long that
	 * takes, and {@link #drop(Shard)} always follows. The drop comes earlier if the
	 * session is lost or the time for a shutdown is used up.
	 * @param shard the shard, held
	 * @return a stage that completes, in any way, when no work for the shard is under way
	 */
	default CompletionStage<?> quiesce(Shard shard) {
		return CompletableFuture.completedFuture(null);
	}

	/**
	 * Drops a shard. This participant owns it until the method returns.
	 * @param shard the shard, possibly no longer held
	 * @throws Exception if dropping failed; the shard counts as dropped all the same
	 */
	default void drop(Shard shard) throws Exception {
	}

	/**
	 * Discards what was loaded for a shard that was prepared but never added, and is no
	 * longer needed here.
	 * @param shard the shard, not held, with epoch 0
	 * @throws Exception if that failed; the shard counts as discarded all the same
	 */
	default void discard(Shard shard) throws Exception {
	}

	/**
	 * Measures the current load of a shard. This call may overlap other calls for the
	 * shard, also its drop.
	 * @return the load; {@code NaN} if it is not measured
	 * @throws Exception if it is unknown; the last known load stays valid for a while
	 */
	default double load(Shard shard) throws Exception {
		return Double.NaN;
	}

}
