package dev.sm.sample;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

import dev.sm.call.ShardKey;
import dev.sm.routing.ShardRouter;

import org.springframework.stereotype.Service;

/**
 * The counts of all instances. Any instance may call these methods, and each runs at the
 * owner of its {@link ShardKey}. If that owner crashes, sm repeats an idempotent call at
 * the next one.
 */
@Service
class Counts {

	private final CountShards shards;

	private final ShardRouter router;

	Counts(CountShards shards, ShardRouter router) {
		this.shards = shards;
		this.router = router;
	}

	NamedCount get(@ShardKey(idempotent = true) String name) {
		return shardOf(name).get(name);
	}

	NamedCount add(@ShardKey String name, long by) {
		return shardOf(name).add(name, by, null);
	}

	NamedCount addOnce(@ShardKey(idempotent = true) String name, long by, String idempotencyKey) {
		return shardOf(name).add(name, by, idempotencyKey);
	}

	/** Takes many names of one shard, so that an import needs few calls. */
	void setBases(@ShardKey(shardId = true, idempotent = true) String shardId, Map<String, Long> bases) {
		this.shards.of(shardId).setBases(bases);
	}

	/** Returns a future, so that the caller can ask all shards at the same time. */
	CompletableFuture<Summary> summary(@ShardKey(shardId = true, idempotent = true) String shardId, int top) {
		return CompletableFuture.completedFuture(this.shards.of(shardId).summary(top));
	}

	private ShardCounts shardOf(String name) {
		return this.shards.of(this.router.shardFor(name));
	}

}
