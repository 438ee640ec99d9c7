package dev.sm.sample;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.cache.ShardedTemplate;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardLoad;
import dev.sm.sample.chaos.ShardEvents;
import dev.sm.shard.Shard;

import org.springframework.beans.factory.ObjectProvider;

/**
 * The shards that this instance owns at present.
 */
@ShardHandler
class CountShards {

	private final Map<String, ShardCounts> owned = new ConcurrentHashMap<>();

	private final ShardedTemplate cache;

	private final ObjectProvider<ShardEvents> events;

	private final boolean preload;

	CountShards(ShardedTemplate cache, ObjectProvider<ShardEvents> events, SampleProperties properties) {
		this.preload = properties.preload();
		this.cache = cache;
		this.events = events;
	}

	@OnShardAdd
	void add(Shard shard) {
		this.events.ifAvailable((events) -> events.added(shard));
		ShardCounts counts = new ShardCounts(shard, this.cache.fencedBy(shard));
		if (this.preload) {
			counts.load();
		}
		this.owned.put(shard.id(), counts);
	}

	@OnShardDrop
	void drop(Shard shard) {
		this.owned.remove(shard.id());
		this.events.ifAvailable((events) -> events.dropped(shard));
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
