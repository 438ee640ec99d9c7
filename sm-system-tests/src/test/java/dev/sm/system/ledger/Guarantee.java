package dev.sm.system.ledger;

/** What sm promises, and the {@link Checker} verifies. */
enum Guarantee {

	O2("a former owner commits nothing once the next one has begun"),

	O3("work resumes within 30 seconds after a fault"),

	O5("no call is refused because of a planned handoff or a slow listener"),

	O9("long work delays the move of its shard, but not that shard's other work"),

	J1("two runs of a fenced job for one shard never overlap"),

	J5("no run happens that the schedule does not ask for"),

	R3("a call runs once at most, and 'not executed' is true"),

	S1("a durable state returns its last acknowledged update, and commits with its transaction"),

	S2("a crash loses at most the last two seconds of a write-behind state"),

	S3("no loss is silent"),

	S5("an answer rests on committed values, and a listener sees what committed with its message"),

	S6("two seconds after a failover, nothing is answered from the memory of the former database"),

	S7("a live object has one ownership, its actions do not overlap, and none follows its close"),

	S8("a request with an id commits at most once, and every answer is that commit's"),

	S9("an update of a row sees what has committed, whoever wrote it, and overwrites no other write"),

	S10("a change of a class loses the content of no field, in a rolling update or a rollback"),

	M1("a message exists if, and only if, its transaction has committed"),

	M2("what a transactional listener writes commits once"),

	M3("the messages of one key in one inbox keep their order"),

	M4("a timer that was cancelled or replaced does not commit"),

	M5("a timer fires under its name, never early, and is never skipped"),

	M6("a failure is repeated with backoff"),

	M9("a message comes again only after a rollback or a change of ownership, and with backoff"),

	M10("the transaction of a listener begins with the tenant of the publisher"),

	M11("the transaction of a listener begins inside its advice"),

	B1("each instance gets a sender's committed broadcasts once and in order, or a gap, and no others"),

	B2("joins, orderly stops, moves of shards and slow work cause no gap"),

	B3("after an eviction and its transaction, only an instance that is behind has the former value, and loads and waits stay bounded"),

	B4("a command is written to one connection, once at most, and 'not connected' is true"),

	BULKHEAD("the hanging listeners of one inbox hold up no other work"),

	ATTEMPT("an attempt counts only if its listener has run"),

	CLOSE("a live object is closed only for a reason, and a busy pool or a slow database is none"),

	REPAIR("a confirmed repair takes effect once and loses nothing else, and a refused one changes nothing");

	private final String promise;

	Guarantee(String promise) {
		this.promise = promise;
	}

	@Override
	public String toString() {
		return name() + " (" + this.promise + ")";
	}

}
