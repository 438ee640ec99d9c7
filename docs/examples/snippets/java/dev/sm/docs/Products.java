package dev.sm.docs;

import java.time.Duration;

import dev.sm.cache.ShardedTemplate;

import org.springframework.stereotype.Service;

@Service
class Products {

	private final ShardedTemplate cache;

	Products(ShardedTemplate cache) {
		this.cache = cache;
	}

	// tag::cache[]
	String description(String id) { // callers on all instances share a load
		return this.cache.getOrLoad("product:" + id, String.class, Duration.ofHours(1), () -> load(id));
	}
	// end::cache[]

	private String load(String id) {
		return "All about " + id; // your slow query
	}

}
