package com.example.visits;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.shard.Shard;

import org.springframework.stereotype.Component;

@Component
@ShardHandler
class VisitShards {

	private final Map<String, Map<String, Long>> visits = new ConcurrentHashMap<>(); // by shard

	@OnShardAdd
	void add(Shard shard, Map<String, Long> fromLastOwner) {
		Map<String, Long> pages = new ConcurrentHashMap<>();
		if (fromLastOwner != null) {
			pages.putAll(fromLastOwner);
		}
		this.visits.put(shard.id(), pages);
	}

	@OnShardDrop
	Map<String, Long> drop(Shard shard) {
		return Map.copyOf(this.visits.remove(shard.id()));
	}

	long count(String shardId, String page) {
		return this.visits.get(shardId).merge(page, 1L, Long::sum);
	}

}
