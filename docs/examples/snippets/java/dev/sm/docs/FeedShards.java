package dev.sm.docs;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

// tag::value[]
@ShardHandler
class FeedShards {

	private final Map<String, Position> positions = new ConcurrentHashMap<>();

	@OnShardAdd // null: there was no owner before
	void add(Shard shard, @Nullable Position state) {
		this.positions.put(shard.id(), (state != null) ? state : new Position(0));
	}

	@OnShardDrop
	Position drop(Shard shard) {
		return this.positions.remove(shard.id());
	}

	record Position(long offset) {
	}

}
// end::value[]
