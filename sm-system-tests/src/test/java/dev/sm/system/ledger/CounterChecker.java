package dev.sm.system.ledger;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Counters.Change;
import dev.sm.system.ledger.Counters.Counter;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Setback;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;

/**
 * Checks that no former owner has written one of the {@link Counters}, and that only a
 * failover that loses commits has set one back.
 *
 * @param counters the stored values at the end of the run
 * @param commits the commits of the fenced job, each of which proves that its owner had
 * begun
 */
record CounterChecker(List<Event> history, Map<String, Counter> counters, List<JobCommit> commits) {

	/**
	 * Makes PostgreSQL record each statement that updates several counters. Nothing else
	 * shows that statements were shared.
	 */
	static final String RECORD_SHARED_STATEMENTS = """
			create table shared_statement (updates int not null);
			create function record_shared_statement() returns trigger language plpgsql as $$
			begin
			  insert into shared_statement select count(*) from written where state = 'counters' having count(*) > 1;
			  return null;
			end $$;
			create trigger shared_statement after update on sm_keyed_state referencing new table as written
			for each statement execute function record_shared_statement();
			""";

	private static final String COUNTERS = "select entry_key, entry_value from sm_keyed_state where state = 'counters' and entry_value is not null";

	static CounterChecker of(List<Event> history, JdbcTemplate jdbc) {
		Map<String, Counter> counters = new TreeMap<>();
		RowCallbackHandler reader = (row) -> counters.put(new String(row.getBytes(1), StandardCharsets.UTF_8),
				Journal.JSON.readValue(row.getBytes(2), Counter.class));
		jdbc.query(COUNTERS, reader);
		return new CounterChecker(history, counters, jdbc.query("select shard, epoch, written from audit",
				(row, number) -> new JobCommit(row.getString(1), row.getLong(2), row.getLong(3))));
	}

	List<Violation> check() {
		List<Violation> violations = new ArrayList<>();
		this.counters.forEach((key, counter) -> counter.slowChanges()
			.stream()
			.filter(this::hasSpannedATakeover)
			.forEach((change) -> violations
				.add(new Violation(Guarantee.O2, key, "a former owner has stored " + change))));
		for (Event event : this.history) {
			if (event instanceof Setback setback && !hasSpannedALoss(setback)) {
				violations.add(new Violation(Guarantee.S1, setback.key(), setback.toString()));
			}
		}
		return violations;
	}

	private boolean hasSpannedATakeover(Change change) {
		return this.commits.stream()
			.filter((commit) -> commit.shard().equals(change.shard()) && commit.epoch() > change.epoch())
			.anyMatch((commit) -> change.begin() < commit.written() && commit.written() < change.end());
	}

	private boolean hasSpannedALoss(Setback setback) {
		return this.history.stream()
			.anyMatch((event) -> event instanceof Outage outage && outage.fault() == Fault.LOSSY_FAILOVER
					&& setback.end() >= outage.begin() && setback.begin() <= outage.end());
	}

	record JobCommit(String shard, long epoch, long written) {
	}

}
