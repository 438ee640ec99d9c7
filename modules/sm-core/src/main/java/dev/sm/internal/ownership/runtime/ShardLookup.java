package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.runtime.ShardingRuntime.Stage;
import dev.sm.manager.ParticipantState;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardManagerException;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Provides the information that a keyed call needs about a shard: who owns the shard, and
 * whether waiting for an owner is worthwhile. This class is stateless, so an instance
 * remains usable after its runtime restarts. It is thread-safe.
 */
public final class ShardLookup {

	/**
	 * For this long after the instance has become ready, any shard of a service without
	 * specs is assumed to exist, because the {@code @ShardIds} method may not have
	 * returned yet.
	 */
	private static final Duration FIRST_LISTING_GRACE_PERIOD = Duration.ofSeconds(3);

	private final ShardingRuntime runtime;

	public ShardLookup(ShardingRuntime runtime) {
		this.runtime = runtime;
	}

	/**
	 * Whether this instance currently owns a shard. Unlike
	 * {@link ShardManager#held(String)}, this does not record that the calling job has
	 * seen the loss of its shard.
	 */
	public boolean owns(String service, String shardId) {
		ServiceDriver driver = this.runtime.driver(service);
		ManagedShard shard = (driver != null) ? driver.owned().get(shardId) : null;
		return shard != null && shard.isValid();
	}

	/**
	 * Returns a live view of the shards that this instance has added or is adding, in no
	 * particular order. Some of the shards may no longer be valid.
	 */
	public Collection<Shard> owned(String service) {
		ServiceDriver driver = this.runtime.driver(service);
		return (driver != null) ? Collections.unmodifiableCollection(driver.owned().values()) : List.of();
	}

	/** Returns the last known reason why a shard is failing on its owner, if any. */
	public Optional<String> failure(String service, String shardId) {
		return Optional.ofNullable(this.runtime.driver(service))
			.flatMap((driver) -> driver.published().failure(shardId));
	}

	/**
	 * Returns the session id of a shard's last known owner, or {@code null} if no owner
	 * is known.
	 */
	public @Nullable String sessionOfOwner(String service, String shardId) {
		ServiceDriver driver = this.runtime.driver(service);
		Registration owner = (driver != null) ? driver.published().owner(shardId) : null;
		return (owner != null) ? owner.sessionId() : null;
	}

	/**
	 * Whether this instance has stopped, or is shutting down and knows of no other
	 * instance that can take over shards.
	 */
	public boolean hasNoSuccessor(String service) {
		Stage stage = this.runtime.stage();
		return stage == Stage.STOPPED || (stage == Stage.HANDED_OFF && this.runtime.manager(service)
			.describe()
			.participants()
			.stream()
			.allMatch((each) -> each.state() == ParticipantState.DRAINING));
	}

	/**
	 * Returns whether a shard exists or may exist. Before returning {@code false}, this
	 * method queries the store, because another instance may just have added the shard.
	 * The query blocks for up to the request timeout, so never call this method on an
	 * event loop.
	 */
	public boolean mayExistBlocking(String service, String shardId) {
		return mayExistAsLastKnown(service, shardId) || mayExistInStore(service, shardId);
	}

	private boolean mayExistAsLastKnown(String service, String shardId) {
		ServiceDriver driver = this.runtime.driver(service);
		if (driver == null || this.runtime.isStarting()) {
			return true;
		}
		ServiceSnapshot known = driver.published();
		boolean notListedYet = known.specs().isEmpty() && this.runtime.becameReadyWithin(FIRST_LISTING_GRACE_PERIOD);
		if (notListedYet || known.specs().containsKey(shardId)
				|| ShardCount.isFixed(shardId, known.fixedShards().orElse(this.runtime.settings(service).count()))) {
			return true;
		}
		// A pending refresh may still add the shard, even though the request that
		// inserted the shard's database row has already returned.
		return this.runtime.isRefreshing(service);
	}

	private boolean mayExistInStore(String service, String shardId) {
		try {
			return new StoreOperation(this.runtime.store(), this.runtime.requestTimeout(), "read a shard").begin()
				.get(ServiceKeys.of(this.runtime.prefix(), service).spec(shardId)) != null;
		}
		catch (IllegalArgumentException ex) {
			// The id cannot be used in a store key, so no shard can have this id.
			return false;
		}
		catch (ShardManagerException ex) {
			return true;
		}
	}

}
