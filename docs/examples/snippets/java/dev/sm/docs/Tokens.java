package dev.sm.docs;

import java.time.Duration;
import java.util.UUID;

import dev.sm.cache.ShardedTemplate;

import org.springframework.stereotype.Service;

// tag::cache[]
@Service
class Tokens {

	private final ShardedTemplate cache;

	Tokens(ShardedTemplate cache) {
		this.cache = cache;
	}

	String token(String user) { // loaded once for all instances
		return this.cache.getOrLoad("token:" + user, String.class, Duration.ofHours(1),
				() -> UUID.randomUUID().toString());
	}

}
// end::cache[]
