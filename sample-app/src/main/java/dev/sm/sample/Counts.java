package dev.sm.sample;

import java.util.SortedMap;

import dev.sm.routing.ShardRouter;
import org.jspecify.annotations.Nullable;

import org.springframework.stereotype.Service;

/**
 * Does what is asked for a name whose shard is owned here.
 */
@Service
class Counts {

	private final CountShards shards;

	private final ShardRouter router;

	Counts(CountShards shards, ShardRouter router) {
		this.shards = shards;
		this.router = router;
	}

	NamedCount get(String name) {
		return new NamedCount(name, this.shards.get(shardFor(name)).get(name));
	}

	NamedCount add(String name, long by, @Nullable String idempotencyKey) {
		return new NamedCount(name, this.shards.get(shardFor(name)).add(name, by, idempotencyKey));
	}

	/**
	 * Checks the bases that another instance has sent, and sets them.
	 * @param shardId the shard
	 * @param bases the base of each name
	 */
	void receiveBases(String shardId, SortedMap<String, Long> bases) {
		bases.forEach((name, base) -> {
			if (!shardFor(Names.check(name)).equals(shardId)) {
				throw new BadInputException("'" + name + "' does not belong to shard " + shardId);
			}
			Count.check("base of '" + name + "'", base, 0);
		});
		setBases(shardId, bases);
	}

	/** Sets the bases of valid names of one shard. */
	void setBases(String shardId, SortedMap<String, Long> bases) {
		this.shards.get(shardId).setBases(bases);
	}

	/** Whether this instance owns a shard. */
	boolean owns(String shardId) {
		return this.shards.owns(shardId);
	}

	String shardFor(String name) {
		return this.router.shardFor(name);
	}

}
