package dev.sm.manager;

import java.util.Collection;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

import dev.sm.shard.Assignment;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;

/**
 * Shows who owns the shards of a service, and adds, removes and moves them. A
 * <em>service</em> is a named set of shards, and a <em>participant</em> is an instance
 * that can own them. One participant, the <em>controller</em>, decides which gets which.
 * <p>
 * A method that changes something returns once its request is saved in the coordination
 * store, which all instances share. The shards move later, as {@link #describe()} shows.
 * Thread-safe.
 */
public interface ShardManager {

	/**
	 * Returns the name of the service.
	 * @return its name
	 */
	String service();

	/**
	 * Returns the shards that this instance currently holds.
	 * @return a snapshot
	 */
	Set<Shard> held();

	/**
	 * Returns a shard if this instance currently holds it.
	 * @param shardId the shard
	 * @return the shard, if it is held here
	 */
	default Optional<Shard> held(String shardId) {
		return held().stream().filter((shard) -> shard.id().equals(shardId)).findFirst();
	}

	/**
	 * Returns the controller, as last known here. Never blocks.
	 * @return its id, or nothing if this instance does not {@linkplain #assignment()
	 * follow the whole service}
	 */
	default Optional<String> controller() {
		return known().map(ServiceDescription::controller);
	}

	/**
	 * Returns the current number of fixed shards, among which sm divides all keys. It is
	 * the same for all instances, even if some are configured with another number. Never
	 * blocks.
	 * @return the number, or nothing while it is unknown
	 */
	default OptionalInt fixedShards() {
		return OptionalInt.empty();
	}

	/**
	 * Returns the last known owner of each shard, also while the store is unavailable.
	 * <p>
	 * To spare the store, an instance may watch only its own shards. It <em>follows the
	 * whole service</em> after the first call of this method or {@link #describe()}, and
	 * while it is the controller. The first call blocks until the assignment is known,
	 * for a second at most. If you call it while the application starts, the assignment
	 * is known once the application is ready. Later calls never block.
	 * @return the assignment
	 */
	Assignment assignment();

	/**
	 * Returns the participants and shards of the service, with states and reasons, as
	 * last known here. The first call blocks as that of {@link #assignment()} does.
	 * @return the description
	 */
	ServiceDescription describe();

	/**
	 * Returns the same as {@link #describe()} if this instance already follows the whole
	 * service. Never blocks and reads nothing from the store, so it suits frequent calls
	 * that can do without a result.
	 * @return the description, or nothing
	 */
	default Optional<ServiceDescription> known() {
		return Optional.of(describe());
	}

	/**
	 * Adds a shard.
	 * @param spec its spec
	 * @throws ShardManagerException if a shard with that id exists, or the store does not
	 * accept the request
	 */
	void add(ShardSpec spec);

	/**
	 * Adds the shards that do not exist yet, and updates those with another spec.
	 * Unchanged shards cost nothing, so every instance may call this method at its start.
	 * @param specs the specs
	 * @throws ShardManagerException if the store does not accept the request
	 */
	void ensure(Collection<ShardSpec> specs);

	/**
	 * Calls the handler's {@code @ShardIds} method now, if it has one, and adds, restarts
	 * and removes shards accordingly. The method runs on another thread, without the
	 * caller's transaction or tenant.
	 * <p>
	 * In a transaction, the refresh begins after the commit. There, and with
	 * open-in-view, the caller waits at most a second for it, and a failure is only
	 * logged. Until the refresh is done, a keyed call for a new shard waits on this
	 * instance, and gets an {@code UnknownShardException} on the others.
	 * @throws ShardManagerException if the handler fails, which changes nothing, if it
	 * exceeds its timeout, or if the store does not accept the request
	 */
	void refresh();

	/**
	 * Replaces the spec of a shard. Another task restarts the shard.
	 * @param spec the new spec
	 * @throws ShardManagerException if there is no shard with that id, or the store does
	 * not accept the request
	 */
	void update(ShardSpec spec);

	/**
	 * Removes a shard; its owner drops it.
	 * @param shardId the shard
	 * @throws ShardManagerException if there is no such shard, it is a fixed shard, or
	 * the store does not accept the request
	 */
	void remove(String shardId);

	/**
	 * Moves a shard to another participant and keeps it there as long as possible.
	 * @param shardId the shard
	 * @param participantId the new owner
	 * @throws ShardManagerException if either does not exist, the participant may not own
	 * the shard, or the store does not accept the request
	 */
	void move(String shardId, String participantId);

	/**
	 * Empties a participant, for example before maintenance: it gives all its shards to
	 * the others, and gets none until it is {@linkplain #resume resumed}. For
	 * {@code sm.service}, that includes the jobs without a shard parameter.
	 * @param participantId the participant
	 * @throws ShardManagerException if there is no such participant, or the store does
	 * not accept the request
	 */
	void drain(String participantId);

	/**
	 * Ends a {@linkplain #drain drain}. A move that is already waiting for a running job
	 * or listener is not cancelled.
	 * @param participantId the participant
	 * @throws ShardManagerException if there is no such participant, or the store does
	 * not accept the request
	 */
	void resume(String participantId);

	/**
	 * Lets this instance hold shards although the application has no handler for them, as
	 * {@code ShardRouter.isOwner} needs it. Has no effect if there is a handler, or if
	 * the instance is configured not to participate.
	 */
	default void participate() {
	}

	/**
	 * Returns the manager of another service in which this application participates.
	 * @param service the name of the service
	 * @return its manager
	 * @throws ShardManagerException if the application does not participate in that
	 * service
	 */
	ShardManager forService(String service);

}
