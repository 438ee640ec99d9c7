package dev.sm.internal.routing;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.internal.ownership.ManagedShard;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardOwner;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.Ownership;
import org.jspecify.annotations.Nullable;

/**
 * Router that uses the last known assignment of a {@link ShardManager}, also while the
 * coordination store is unavailable. The {@code jump} continuum maps the UTF-8 bytes of
 * keys to fixed shards. So all instances with the same number of shards agree, and
 * another number moves as few keys as possible. An owner that is no longer registered is
 * ignored. Thread-safe.
 */
public final class DefaultShardRouter implements ShardRouter {

	private final ShardManager manager;

	private final Map<String, Integer> counts;

	private final Map<String, ShardRouter> others = new ConcurrentHashMap<>();

	/**
	 * Creates a router for the manager's service.
	 * @param manager provides the assignment of this and of the other services
	 * @param counts the configured number of fixed shards of each service, by its name;
	 * only used until the manager knows the current number
	 */
	public DefaultShardRouter(ShardManager manager, Map<String, Integer> counts) {
		this.manager = manager;
		this.counts = Map.copyOf(counts);
		// from now on, this instance follows the owners of all shards, and not only its
		// own
		manager.describe();
	}

	@Override
	public boolean isOwner(String key) {
		this.manager.participate();
		return this.manager.held((count() > 0) ? shardFor(key) : key).isPresent();
	}

	@Override
	public String shardFor(String key) {
		int count = count();
		if (count == 0) {
			throw new IllegalStateException("service '" + this.manager.service()
					+ "' has no fixed shards, so keys do not belong to a shard; use the id of a shard instead");
		}
		return ManagedShard.idFor(key, count);
	}

	private int count() {
		return fixedShards().orElse(this.counts.getOrDefault(this.manager.service(), 0));
	}

	@Override
	public OptionalInt fixedShards() {
		return this.manager.fixedShards();
	}

	@Override
	public Optional<ShardOwner> ownerOfShard(String shardId) {
		Ownership ownership = this.manager.assignment().owners().get(shardId);
		return this.manager.describe()
			.participants()
			.stream()
			.filter((participant) -> ownership != null && participant.id().equals(ownership.participantId()))
			.map((owner) -> new ShardOwner(shardId, owner.id(), parse(owner.address()),
					Objects.requireNonNull(ownership).epoch()))
			.findFirst();
	}

	/** An address comes from another instance, so it may be invalid. */
	private static @Nullable URI parse(@Nullable String address) {
		try {
			return (address != null) ? new URI(address) : null;
		}
		catch (URISyntaxException ex) {
			return null;
		}
	}

	@Override
	public ShardRouter forService(String service) {
		if (service.equals(this.manager.service())) {
			return this;
		}
		if (!this.counts.containsKey(service)) {
			throw new IllegalArgumentException("this application takes part in the services "
					+ new TreeSet<>(this.counts.keySet()) + ", not in '" + service + "'");
		}
		return this.others.computeIfAbsent(service,
				(name) -> new DefaultShardRouter(this.manager.forService(name), this.counts));
	}

}
