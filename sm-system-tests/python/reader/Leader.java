package dev.sm.docs;

import java.util.List;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;

@ShardHandler("leader")
class Leader {

	@ShardIds
	List<String> ids() {
		return List.of("leader");
	}

	@OnShardAdd
	void lead() {
		System.out.println("Leading");
	}

}
