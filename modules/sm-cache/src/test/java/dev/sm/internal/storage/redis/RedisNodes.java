package dev.sm.internal.storage.redis;

import java.time.Duration;

import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeStorage;

import org.springframework.data.redis.connection.RedisConnectionFactory;

final class RedisNodes {

	private RedisNodes() {
	}

	static NodeStorage ofConnectionFactory(RedisConnectionFactory factory, Duration timeout) {
		return RedisNodeFactory.ofConnectionFactory(new NodeConfig("n1", "", null, null, timeout, null), factory);
	}

}
