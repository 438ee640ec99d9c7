package dev.sm.docs;

import dev.sm.cache.ShardedRedisConnectionFactory;
import dev.sm.cache.ShardedTemplate;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Configuration
class RedisOnAPool {

	// tag::factory[]
	@Bean
	ShardedRedisConnectionFactory redisConnectionFactory(ShardedTemplate pool) {
		return new ShardedRedisConnectionFactory(pool);
	}
	// end::factory[]

}
