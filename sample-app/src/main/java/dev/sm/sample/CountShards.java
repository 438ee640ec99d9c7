package dev.sm.sample;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.cache.ShardedTemplate;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardLoad;
import dev.sm.shard.Shard;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shards that this instance owns at present.
 */
@ShardHandler
class CountShards {

	private static final Logger logger = LoggerFactory.getLogger(CountShards.class);

	private final Map<String, ShardCounts> owned = new ConcurrentHashMap<>();

	private final ShardedTemplate cache;

	CountShards(ShardedTemplate cache) {
		this.cache = cache;
	}

	@OnShardAdd
	void add(Shard shard) {
		ShardCounts counts = ShardCounts.load(shard, this.cache.fencedBy(shard));
		this.owned.put(shard.id(), counts);
		logger.info("Added shard {} with {} names", shard.id(), counts.size());
	}

	@OnShardDrop
	void drop(Shard shard) {
		this.owned.remove(shard.id());
		logger.info("Dropped shard {}", shard.id());
	}

	@ShardLoad
	double load(Shard shard) {
		ShardCounts counts = this.owned.get(shard.id());
		return (counts != null) ? counts.size() : 0;
	}

	/** For keyed methods and jobs, which sm runs only between add and drop. */
	ShardCounts of(String shardId) {
		return Objects.requireNonNull(this.owned.get(shardId), () -> "shard " + shardId + " has left this instance");
	}

}
