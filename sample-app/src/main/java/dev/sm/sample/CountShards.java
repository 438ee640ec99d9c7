package dev.sm.sample;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.cache.ShardedTemplate;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.OnShardLoad;
import dev.sm.handler.ShardHandler;
import dev.sm.sample.chaos.ShardEvents;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;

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

	@OnShardLoad
	double load(Shard shard) {
		ShardCounts counts = this.owned.get(shard.id());
		return (counts != null) ? counts.size() : 0;
	}

	ShardCounts of(Shard shard) {
		ShardCounts counts = this.owned.get(shard.id());
		if (counts == null) {
			throw new ShardNotHeldException(shard.service(), shard.id(), shard.epoch());
		}
		return counts;
	}

	Summary summary(int top) {
		this.owned.values().forEach(ShardCounts::load);
		return Summary.merge(
				this.owned.values().stream().filter(ShardCounts::held).map((counts) -> counts.summary(top)).toList(),
				top);
	}

}
