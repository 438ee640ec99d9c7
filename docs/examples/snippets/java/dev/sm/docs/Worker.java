package dev.sm.docs;

// tag::handler[]
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.shard.Shard;

@ShardHandler
class Worker {

	@OnShardAdd
	void start(Shard shard) {
		System.out.println("Starting shard " + shard.id());
	}

	@OnShardDrop
	void stop(Shard shard) {
		System.out.println("Stopping shard " + shard.id());
	}

}
// end::handler[]
