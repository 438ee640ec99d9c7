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
 * Answers what a call needs to know about a shard: who owns it, and whether it is worth
 * waiting for an owner. It has no state of its own, and so stays valid when its runtime
 * restarts. Thread-safe.
 */
public final class ShardLookup {

	/**
	 * For this long after the start, a service without specs may have any shard, because
	 * its handler may not have listed them yet.
	 */
	private static final Duration FIRST_LISTING_GRACE_PERIOD = Duration.ofSeconds(3);

	private final ShardingRuntime runtime;

	public ShardLookup(ShardingRuntime runtime) {
		this.runtime = runtime;
	}

	/**
	 * Whether this instance owns a shard now. Unlike {@link ShardManager#held(String)},
	 * this does not record that the calling job has seen the loss of its shard.
	 */
	public boolean owns(String service, String shardId) {
		ServiceDriver driver = this.runtime.driver(service);
		ManagedShard shard = (driver != null) ? driver.owned().get(shardId) : null;
		return shard != null && shard.isValid();
	}

	/**
	 * Returns a live view of the shards that this instance has added or is adding, in no
	 * order. Some may no longer be valid.
	 */
	public Collection<Shard> owned(String service) {
		ServiceDriver driver = this.runtime.driver(service);
		return (driver != null) ? Collections.unmodifiableCollection(driver.owned().values()) : List.of();
	}

	/** Returns why a shard is failing at its owner, as last known. */
	public Optional<String> failure(String service, String shardId) {
		return Optional.ofNullable(this.runtime.driver(service))
			.flatMap((driver) -> driver.published().failure(shardId));
	}

	/** Returns the session of a shard's owner as last known, or {@code null}. */
	public @Nullable String sessionOfOwner(String service, String shardId) {
		ServiceDriver driver = this.runtime.driver(service);
		Registration owner = (driver != null) ? driver.published().owner(shardId) : null;
		return (owner != null) ? owner.sessionId() : null;
	}

	/** Whether this instance is stopping, and knows no other one that takes shards. */
	public boolean hasNoSuccessor(String service) {
		Stage stage = this.runtime.stage();
		return stage == Stage.STOPPED || (stage == Stage.HANDED_OFF && this.runtime.manager(service)
			.describe()
			.participants()
			.stream()
			.allMatch((each) -> each.state() == ParticipantState.DRAINING));
	}

	/**
	 * Returns whether a service has a shard, or may turn out to have it. Asks the store
	 * before it says no, because the shard may just have been added by another instance.
	 * That blocks for up to the timeout of a request, so never call it on an event loop.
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
		// During a refresh, the request that has created the shard's row may have
		// returned already.
		return this.runtime.isRefreshing(service);
	}

	private boolean mayExistInStore(String service, String shardId) {
		try {
			return new StoreOperation(this.runtime.store(), this.runtime.requestTimeout(), "read a shard").begin()
				.get(ServiceKeys.of(this.runtime.prefix(), service).spec(shardId)) != null;
		}
		catch (IllegalArgumentException ex) {
			// The id is not valid in a key, so no shard can have it.
			return false;
		}
		catch (ShardManagerException ex) {
			return true;
		}
	}

}
