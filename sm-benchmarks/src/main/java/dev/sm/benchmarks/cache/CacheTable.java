package dev.sm.benchmarks.cache;

import java.time.Duration;
import java.util.List;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.JdbcTemplate;

/** The cache that one would write in SQL: a table with a key, a value and an expiry. */
final class CacheTable {

	private final JdbcTemplate jdbc;

	private final String upsert;

	CacheTable(DataSource connections, boolean postgreSql) {
		this.jdbc = new JdbcTemplate(connections);
		this.jdbc.execute("create table cached (id varchar(100) primary key, content %s, expires bigint)"
			.formatted(postgreSql ? "bytea" : "longblob"));
		this.upsert = "insert into cached values (?, ?, ?) "
				+ (postgreSql ? "on conflict (id) do update set content = excluded.content, expires = excluded.expires"
						: "on duplicate key update content = values(content), expires = values(expires)");
	}

	byte @Nullable [] read(String key) {
		List<byte[]> found = this.jdbc.query("select content from cached where id = ? and expires > ?",
				(row, number) -> row.getBytes(1), key, System.currentTimeMillis());
		return found.isEmpty() ? null : found.getFirst();
	}

	void write(String key, byte[] value, Duration ttl) {
		this.jdbc.update(this.upsert, key, value, System.currentTimeMillis() + ttl.toMillis());
	}

}
