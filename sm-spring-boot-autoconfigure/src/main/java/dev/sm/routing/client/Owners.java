package dev.sm.routing.client;

import java.net.URI;
import java.util.List;
import java.util.function.Supplier;

import dev.sm.routing.ShardOwner;
import dev.sm.routing.ShardRouter;
import org.jspecify.annotations.Nullable;

/**
 * Known owners of a service's shards, for a client. Thread-safe.
 */
public interface Owners {

	/**
	 * Returns the shard of a key.
	 * @param key the key
	 * @return the id of the fixed shard, or {@code null} while it is unknown
	 */
	@Nullable String shardFor(String key);

	/**
	 * Returns the addresses for a request, best first. An instance that is not the owner
	 * forwards the request.
	 * @param shardId the shard, or {@code null} if it is not known
	 * @param standby whether a standby may serve the request
	 * @return the addresses
	 */
	List<URI> targets(@Nullable String shardId, boolean standby);

	/**
	 * Records the owner that a response names.
	 * @param owner the owner
	 * @param shards the number of fixed shards of the service
	 */
	void learn(ShardOwner owner, int shards);

	/**
	 * Marks an address as unreachable.
	 * @param target the address
	 */
	void failed(URI target);

	/**
	 * Records that an instance is shutting down. It still forwards requests, but those
	 * that any instance can serve should go to another one.
	 * @param target the address of the instance
	 */
	default void leaving(URI target) {
	}

	/**
	 * Returns the owners that this application knows from the assignment, as a
	 * participant or with {@code sm.participant.enabled=false}.
	 * @param router the router of the service
	 * @param participants the addresses of all participants, used if the owner is unknown
	 * or does not respond
	 * @return the owners
	 */
	static Owners of(ShardRouter router, Supplier<List<URI>> participants) {
		return new RouterOwners(router, participants);
	}

	/**
	 * Returns owners that are learned from responses, for clients without access to the
	 * coordination store. The instances must set {@code sm.routing.forward.expose-owner}.
	 * @param seeds the addresses of some instances, or of their load balancer: at least
	 * one
	 * @return the owners, all of them still unknown
	 */
	static Owners learning(List<URI> seeds) {
		return new LearningOwners(seeds);
	}

}
