package dev.sm.docs;

import java.time.Duration;

import dev.sm.cache.ShardedTemplate;

import org.springframework.stereotype.Service;

// tag::cache[]
@Service
class Products {

	private final ShardedTemplate cache;

	Products(ShardedTemplate cache) {
		this.cache = cache;
	}

	String description(String id) {
		return this.cache.getOrLoad("product:" + id, String.class, Duration.ofHours(1), () -> load(id));
	}

	private String load(String id) {
		return "All about " + id; // your slow query
	}

}
// end::cache[]
