package dev.sm.benchmarks.state;

import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

import dev.sm.benchmarks.state.AccountTables.Totals;
import dev.sm.benchmarks.state.Accounts.Dataset;
import dev.sm.system.launcher.Fleet;

import org.springframework.util.Assert;

/**
 * The turns of one kind of {@link Accounts}. Each prepares the tables, times an
 * operation, checks the totals afterwards, and returns its operations a second.
 */
final class AccountTurns {

	private static final int BULK = 1000;

	/** The most transactions with {@link #BULK} keys in a turn. */
	private static final int BULKS = 20;

	/** The most operations in a turn with large accounts, which limits the disk space. */
	private static final int LARGE_OPERATIONS = 500;

	private static final int LOADERS = 16;

	private static final Totals NOTHING = new Totals(0, 0, 0, 0);

	private static final Totals ADDED = new Totals(1, 0, 0, 0);

	private final Accounts accounts;

	private final AccountTables tables;

	/** Makes the keys and the request ids of each turn differ from all earlier ones. */
	private int turn;

	AccountTurns(Accounts accounts, AccountTables tables) {
		this.accounts = accounts;
		this.tables = tables;
		for (Dataset data : List.of(Dataset.SMALL, Dataset.LARGE)) {
			tables.insert(data, IntStream.range(0, data.keys()).mapToObj((n) -> lastingKey(data, n)).toList());
		}
	}

	double update(Dataset data, int callers) {
		return inMemory(data, callers, ADDED, (key, id) -> this.accounts.add(data, key));
	}

	double updateOnce(Dataset data, int callers) {
		return inMemory(data, callers, new Totals(1, 1, 0, 0), (key, id) -> this.accounts.addOnce(data, key, id));
	}

	double updateAndSend(Dataset data, int callers) {
		return inMemory(data, callers, new Totals(1, 0, 1, 0), (key, id) -> this.accounts.addAndSend(data, key));
	}

	double updateAndSchedule(Dataset data, int callers) {
		return inMemory(data, callers, new Totals(1, 0, 0, 1),
				(key, id) -> this.accounts.addAndSchedule(data, key, id));
	}

	/** The operation gets a key and a unique id. */
	private double inMemory(Dataset data, int callers, Totals effect, BiConsumer<String, String> operation) {
		// The fresh accounts of earlier turns may have evicted these.
		if (this.accounts instanceof AccountsWithSm) {
			Fleet
				.inParallel(LOADERS,
						(first) -> IntStream.iterate(first, (n) -> n < data.keys(), (n) -> n + LOADERS)
							.forEach((n) -> this.accounts.read(data, lastingKey(data, n))))
				.join();
		}
		return rate(data, callers, (data == Dataset.LARGE) ? LARGE_OPERATIONS : Integer.MAX_VALUE, effect,
				(n) -> operation.accept(lastingKey(data, n), new UUID(scatter(n), this.turn).toString()));
	}

	double create(Dataset data, int callers) {
		return fresh(data, callers, ADDED, (n) -> this.accounts.create(data, freshKey(n)));
	}

	double remove(Dataset data, int callers) {
		return stored(data, callers, new Totals(-1, 0, 0, 0), (n) -> this.accounts.remove(data, freshKey(n)));
	}

	double coldUpdate(Dataset data, int callers) {
		return stored(data, callers, ADDED, (n) -> this.accounts.add(data, freshKey(n)));
	}

	double coldRead(Dataset data, int callers) {
		return stored(data, callers, NOTHING,
				(n) -> Assert.state(this.accounts.read(data, freshKey(n)) == 1, "A read gave a wrong number"));
	}

	private double stored(Dataset data, int callers, Totals effect, IntConsumer operation) {
		this.tables.insert(data, freshKeys(0, data.keys()));
		return fresh(data, callers, effect, operation);
	}

	private double fresh(Dataset data, int callers, Totals effect, IntConsumer operation) {
		double rate = rate(data, callers, data.keys(), effect, operation);
		this.tables.deleteAccounts(data);
		return rate;
	}

	/** Each account counts as an operation. */
	double scan(Dataset data) {
		long sum = this.tables.totals(data).sum();
		return data.keys() * rate(data, 1, Integer.MAX_VALUE, NOTHING,
				(n) -> Assert.state(this.accounts.scan(data) == sum, "A scan gave a wrong sum"));
	}

	double sendAll() {
		return bulk(new Totals(0, 0, BULK, 0), Accounts::sendAll);
	}

	double scheduleAll() {
		return bulk(new Totals(0, 0, 0, BULK), Accounts::scheduleAll);
	}

	double unscheduleAll() {
		IntStream.range(0, BULKS).forEach((n) -> this.accounts.scheduleAll(freshKeys(n * BULK, BULK)));
		return bulk(new Totals(0, 0, 0, -BULK), Accounts::unscheduleAll);
	}

	/** Each key counts as an operation. */
	private double bulk(Totals effect, BiConsumer<Accounts, List<String>> operation) {
		return BULK * rate(Dataset.FRESH_SMALL, 1, BULKS, effect,
				(n) -> operation.accept(this.accounts, freshKeys(n * BULK, BULK)));
	}

	private double rate(Dataset data, int callers, int limit, Totals effect, IntConsumer operation) {
		Totals before = this.tables.totals(data);
		long begun = System.nanoTime();
		int operations = Callers.repeat(callers, limit, operation);
		double rate = operations * 1e9 / (System.nanoTime() - begun);
		Totals expected = before.plus(operations, effect);
		Totals actual = this.tables.totals(data);
		Assert.state(actual.equals(expected), () -> "The tables have " + actual + " instead of " + expected);
		this.tables.deleteOthers();
		this.turn++;
		return rate;
	}

	/** The factor is a prime, so consecutive operations reach all keys, far apart. */
	private static String lastingKey(Dataset data, int number) {
		return "key-" + number * 7919L % data.keys();
	}

	private List<String> freshKeys(int first, int count) {
		return IntStream.range(first, first + count).mapToObj(this::freshKey).toList();
	}

	private String freshKey(int number) {
		return Long.toHexString(scatter(number)) + "-" + this.turn;
	}

	/** Keeps consecutive keys and ids apart in an index, as random ones are. */
	private static long scatter(int number) {
		return Long.reverse(number);
	}

}
