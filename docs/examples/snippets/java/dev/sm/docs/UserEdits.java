package dev.sm.docs;

import dev.sm.cache.ShardedTemplate;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class UserEdits {

	private final JdbcClient database;

	private final ShardedTemplate cache;

	UserEdits(JdbcClient database, ShardedTemplate cache) {
		this.database = database;
		this.cache = cache;
	}

	// tag::edit[]
	@Transactional
	void rename(long id, String name) {
		this.database.sql("update users set name = ? where id = ?").params(name, id).update();
		this.cache.evict("user:" + id);
	}
	// end::edit[]

}
