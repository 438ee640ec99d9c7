package dev.sm.docs;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.cache.AsyncShardedOperations;
import dev.sm.cache.ShardedTemplate;
import dev.sm.shard.Shard;

import org.springframework.stereotype.Component;

@Component
class CacheSnippets {

	private final ShardedTemplate cache;

	CacheSnippets(ShardedTemplate cache) {
		this.cache = cache;
	}

	User user(long id) {
		return this.cache.getOrLoad("user:" + id, User.class, Duration.ofMinutes(10), () -> findUser(id));
	}

	private User findUser(long id) {
		return new User((id == 42) ? "Ada" : "Grace");
	}

	void verbs(Shard shard) {
		this.cache.set("user:42", new User("Ada"), Duration.ofMinutes(10));
		User user = this.cache.get("user:42", User.class);
		// misses are absent
		Map<String, User> found = this.cache.multiGet(List.of("user:42", "user:43"), User.class);
		boolean first = user != null && this.cache.setIfAbsent("seen:" + user.name(), "yes", Duration.ofHours(1));
		long visits = this.cache.increment("visits", found.size());
		User loaded = user(44);
		// refused once a newer owner has used fencedBy on this node
		this.cache.fencedBy(shard).set("state:" + shard.id(), loaded);
		// callbacks must not block
		AsyncShardedOperations async = this.cache.async();
		async.delete("user:43").thenCompose((deleted) -> async.delete("seen:Ada"));
		try (Stream<String> keys = this.cache.scan("user:")) {
			keys.limit(visits).forEach((key) -> this.cache.expire(key, Duration.ofMinutes(first ? 1 : 2)));
		}
	}

	record User(String name) {

	}

}
