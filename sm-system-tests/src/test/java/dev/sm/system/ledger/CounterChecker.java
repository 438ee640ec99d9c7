package dev.sm.system.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Setback;

/**
 * Checks that no former owner has written one of the {@link Counters}, and that only a
 * failover that loses commits has set one back.
 *
 * @param lateWrites the values that the {@link #TRIGGER} has recorded, by their keys
 */
record CounterChecker(List<Event> history, List<Map.Entry<String, String>> lateWrites) {

	/**
	 * Makes PostgreSQL record two things that no client can see: each statement that
	 * updates several counters, and each counter that is written although the fenced job
	 * has already committed under a later epoch of its shard. An update that keeps the
	 * value does not count, because a later owner locks a row in that way.
	 */
	static final String TRIGGER = """
			create table shared_statement (updates int not null);
			create table late_write (counter text not null, stored text not null);
			create index audit_epoch on audit (shard, epoch);
			create function watch_counters() returns trigger language plpgsql as $$
			begin
			  insert into shared_statement select count(*) from written where state = 'counters' having count(*) > 1;
			  insert into late_write select convert_from(entry_key, 'UTF8'), stored
			  from (select entry_key, convert_from(entry_value, 'UTF8')::json as stored from written
			    where state = 'counters' and (key_hash, entry_value) not in (select key_hash, entry_value from replaced)
			    offset 0) as counters
			  where (select max(epoch) from audit where shard = stored ->> 'shard') > (stored ->> 'epoch')::bigint;
			  return null;
			end $$;
			create trigger watch_counters after update on sm_keyed_state
			referencing old table as replaced new table as written
			for each statement execute function watch_counters();
			""";

	static CounterChecker of(List<Event> history, Cluster cluster) {
		if (!cluster.watchesCounters()) {
			return new CounterChecker(history, List.of());
		}
		return new CounterChecker(history,
				cluster.jdbc()
					.query("select counter, stored from late_write",
							(row, number) -> Map.entry(row.getString(1), row.getString(2))));
	}

	List<Violation> check() {
		List<Violation> violations = new ArrayList<>();
		this.lateWrites.forEach((write) -> violations
			.add(new Violation(Guarantee.O2, write.getKey(), "a former owner has stored " + write.getValue())));
		for (Event event : this.history) {
			if (event instanceof Setback setback && !hasSpannedALoss(setback)) {
				violations.add(new Violation(Guarantee.S1, setback.key(), setback.toString()));
			}
		}
		return violations;
	}

	private boolean hasSpannedALoss(Setback setback) {
		return this.history.stream()
			.anyMatch((event) -> event instanceof Outage outage && outage.fault() == Fault.LOSSY_FAILOVER
					&& setback.end() >= outage.begin() && setback.begin() <= outage.end());
	}

}
