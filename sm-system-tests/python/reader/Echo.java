package dev.sm.docs;

import dev.sm.call.ShardKey;

import org.springframework.stereotype.Service;

/** Makes an application without a database own its fixed shards, and take calls. */
@Service
class Echo {

	String echo(@ShardKey String key) {
		return key;
	}

}
