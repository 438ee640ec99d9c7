package dev.sm.docs;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.OnShardPrepare;
import dev.sm.handler.OnShardSnapshot;
import dev.sm.handler.ShardHandler;
import org.jspecify.annotations.Nullable;

// tag::changes[]
@ShardHandler
class SessionShards {

	final Map<String, Map<String, String>> sessions = new ConcurrentHashMap<>();

	private final Map<String, Map<String, String>> changes = new ConcurrentHashMap<>();

	@OnShardSnapshot // on the owner, which still serves requests
	synchronized Map<String, String> snapshot(String shard) {
		this.changes.get(shard).clear();
		return Map.copyOf(this.sessions.get(shard));
	}

	@OnShardPrepare // on the next owner; null: there is no state
	void prepare(String shard, @Nullable Map<String, String> snapshot) {
		this.sessions.put(shard, new ConcurrentHashMap<>((snapshot != null) ? snapshot : Map.of()));
	}

	@OnShardDrop // the changes since the latest snapshot
	Map<String, String> drop(String shard) {
		this.sessions.remove(shard);
		return this.changes.remove(shard);
	}

	@OnShardAdd // null: nothing has changed
	void add(String shard, @Nullable Map<String, String> changes) {
		this.sessions.get(shard).putAll((changes != null) ? changes : Map.of());
		this.changes.put(shard, new ConcurrentHashMap<>());
	}

	synchronized void put(String shard, String id, String session) {
		this.sessions.get(shard).put(id, session);
		this.changes.get(shard).put(id, session);
	}

}
// end::changes[]
