package dev.sm.docs;

// tag::cache[]
import java.time.Duration;
import java.time.LocalTime;

import dev.sm.cache.ShardedTemplate;

import org.springframework.web.bind.annotation.*;

@RestController
record ProductController(ShardedTemplate cache) {

	@GetMapping("/products/{id}")
	String product(@PathVariable String id) {
		return this.cache.getOrLoad(id, String.class, Duration.ofHours(1),
				() -> "Loaded at " + LocalTime.now() + "\n");
	}

}
// end::cache[]
