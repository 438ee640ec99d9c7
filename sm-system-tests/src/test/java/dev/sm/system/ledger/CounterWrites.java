package dev.sm.system.ledger;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.system.launcher.Database.Product;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;

/**
 * What triggers have recorded about the writes of the {@link Counters}, which no client
 * can see. A write is late if the fenced job has already committed under a later epoch of
 * its shard. A write that keeps the value is not recorded, because a later owner locks a
 * row in that way.
 *
 * @param shared for each of the {@link #KINDS}, how many writes were in a group of
 * several counters
 * @param late the descriptions of the late writes, by their keys
 */
record CounterWrites(Map<String, Long> shared, List<Map.Entry<String, String>> late) {

	/** A write counts as its {@link Counters.Extra} if it has one. */
	static final List<String> KINDS = List.of("INSERT", "UPDATE", "DELETE", "REQUEST_ID", "MESSAGE", "TIMER");

	static final CounterWrites UNWATCHED = new CounterWrites(Map.of(), List.of());

	private static final String TABLES = """
			create table counter_write (group_id varchar(50) not null, operation varchar(10) not null, extra varchar(10) not null);
			create table late_write (counter text not null, operation varchar(10) not null, content text not null);
			create index audit_epoch on audit (shard, epoch);
			""";

	/** The id of the transaction identifies a group. */
	private static final String POSTGRESQL = """
			create function watch_counter() returns trigger language plpgsql as $$
			declare content json;
			begin
			  if new.entry_value is distinct from old.entry_value then
			    content = convert_from(coalesce(new.entry_value, old.entry_value), 'UTF8');
			    insert into counter_write values (txid_current(), tg_op, content ->> 'extra');
			    if (select max(epoch) from audit where shard = content ->> 'shard') > (content ->> 'epoch')::bigint then
			      insert into late_write values (convert_from(coalesce(new.entry_key, old.entry_key), 'UTF8'), tg_op, content);
			    end if;
			  end if;
			  return null;
			end $$;
			create trigger watch_insert after insert on sm_keyed_state
			for each row when (new.state = 'counters') execute function watch_counter();
			create trigger watch_update after update on sm_keyed_state
			for each row when (new.state = 'counters') execute function watch_counter();
			create trigger watch_delete after delete on sm_keyed_state
			for each row when (old.state = 'counters') execute function watch_counter();
			""";

	/**
	 * The connection and the time at which the statement began identify a group. The
	 * query of the audits is a statement of its own, because a subquery would lock them.
	 */
	private static final String MYSQL = """
			delimiter //
			create procedure watch_counter(operation varchar(10), counter blob, old_value blob, new_value blob)
			begin
			  declare content text default convert(coalesce(new_value, old_value) using utf8mb4);
			  declare its_shard varchar(20) default json_value(content, '$.shard');
			  declare latest_epoch bigint;
			  if not (new_value <=> old_value) then
			    insert into counter_write values (concat(connection_id(), ' ', now(6)), operation, json_value(content, '$.extra'));
			    select max(epoch) into latest_epoch from audit where shard = its_shard;
			    if latest_epoch > cast(json_value(content, '$.epoch') as signed) then
			      insert into late_write values (counter, operation, content);
			    end if;
			  end if;
			end //
			create trigger watch_insert after insert on sm_keyed_state for each row
			if new.state = 'counters' then call watch_counter('INSERT', new.entry_key, null, new.entry_value); end if //
			create trigger watch_update after update on sm_keyed_state for each row
			if new.state = 'counters' then call watch_counter('UPDATE', new.entry_key, old.entry_value, new.entry_value); end if //
			create trigger watch_delete after delete on sm_keyed_state for each row
			if old.state = 'counters' then call watch_counter('DELETE', old.entry_key, old.entry_value, null); end if //
			""";

	private static final String SHARED = """
			select kind, count(*) from (select case when extra = 'NONE' then operation else extra end as kind,
			  count(*) over (partition by group_id) as members from counter_write) writes
			where members > 1 group by kind""";

	private static final String LATE = "select counter, concat(operation, ' of ', content) from late_write";

	/** Returns the migration that creates the triggers and their tables. */
	static String triggers(Product product) {
		return TABLES + ((product == Product.POSTGRESQL) ? POSTGRESQL : MYSQL);
	}

	static CounterWrites read(JdbcTemplate jdbc) {
		Map<String, Long> shared = new TreeMap<>();
		jdbc.query(SHARED, (RowCallbackHandler) (row) -> shared.put(row.getString(1), row.getLong(2)));
		return new CounterWrites(shared,
				jdbc.query(LATE, (row, number) -> Map.entry(row.getString(1), row.getString(2))));
	}

}
