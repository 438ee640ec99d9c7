package dev.sm.system.ledger;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardState;
import dev.sm.system.launcher.Fleet;
import dev.sm.system.launcher.Waits;
import dev.sm.system.ledger.Event.Probe;
import dev.sm.system.ledger.Probes.Kind;
import dev.sm.system.ledger.Probes.Row;
import dev.sm.system.ledger.SlowWork.Status;

import org.springframework.http.HttpMethod;
import org.springframework.jdbc.core.DataClassRowMapper;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.Assert;

/**
 * Causes the faults that come from {@link SlowWork}, and records whether other work goes
 * on meanwhile. Slow work is released only after the {@link Probes}, so a probe that
 * waits for it is never served, however fast the machine is.
 */
final class Slowdowns {

	private static final Duration TIMEOUT = Duration.ofSeconds(90);

	private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(30);

	/** Shorter than the timeout of the pool, which would end a deadlock. */
	private static final Duration BURST_TIMEOUT = Duration.ofSeconds(28);

	/**
	 * Longer than a transaction waits for a permit, so that a wait which counts as an
	 * attempt shows.
	 */
	private static final Duration HANG = Duration.ofSeconds(16);

	/** The first probes may pass before a fault has its effect. */
	private static final int MIN_WAVES = 3;

	private static final String PROBES = "select wave, kind, shard from probe where wave = ?";

	private static final String MESSAGES = "select count(*) from sm_message where inbox in ('exports', 'newsletters', 'probes', 'probes-at-least-once')";

	private static final String BURST_MESSAGES = "select count(*) from sm_message where inbox like 'burst-%'";

	private final Fleet fleet;

	private final Supplier<JdbcTemplate> primary;

	private final Journal journal;

	private int waves;

	Slowdowns(Fleet fleet, Supplier<JdbcTemplate> primary, Journal journal) {
		this.fleet = fleet;
		this.primary = primary;
		this.journal = journal;
	}

	void awaitBalance(int shards) {
		await("the shards are balanced", () -> {
			List<Status> all = IntStream.range(0, Fleet.SIZE).mapToObj(this::status).toList();
			IntSummaryStatistics held = all.stream().mapToInt(Status::held).summaryStatistics();
			return held.getSum() == shards && held.getMax() - held.getMin() <= 1
					&& all.stream()
						.flatMap((status) -> status.service().shards().stream())
						.allMatch((shard) -> shard.state() == ShardState.HELD);
		});
	}

	void exhaustPools() {
		useSessionsDuring(() -> Fleet
			.inParallel(Fleet.SIZE * SlowWork.POOL_SIZE, (request) -> post(request % Fleet.SIZE, "/slow/report"))
			.join());
	}

	void pauseWithFullPool(int instance) {
		CompletableFuture<Void> reports = Fleet.inParallel(SlowWork.POOL_SIZE,
				(request) -> post(instance, "/slow/report"));
		// Meanwhile the reports take all connections, and a wave of counters queues up.
		Waits.sleep(1500);
		this.fleet.pause(instance, Duration.ofSeconds(14));
		reports.join();
	}

	/**
	 * Keeps the live objects in use during a fault. The clients cannot do that, because
	 * they all wait for the database.
	 */
	void useSessionsDuring(Runnable fault) {
		CompletableFuture<Void> injection = CompletableFuture.runAsync(fault);
		CompletableFuture<Void> users = Fleet.inParallel(Sessions.KEYS, (session) -> {
			while (!injection.isDone()) {
				tryPost("/sessions/" + session);
				Waits.sleep(500);
			}
		});
		CompletableFuture.allOf(injection, users).join();
	}

	void drainDuringLongWork(int instance) {
		Status before = status(instance);
		post(instance, "/slow/long-work");
		await("long work runs for each shard", () -> status(instance).running() == before.held());
		post(instance, "/slow/drain");
		probe(Fault.LONG_WORK, Duration.ZERO);
		Status after = status(instance);
		Assert.state(after.running() == before.held() && after.held() == before.held(),
				() -> "J3: the drain has not waited for the long work: " + after);
		release(instance);
		await("the drained instance is empty", () -> status(instance).held() == 0);
		post(instance, "/slow/resume");
		awaitBalance(before.service().shards().size());
	}

	void hangListeners(int instance) {
		post(instance, "/slow/newsletters");
		await("listeners hang", () -> status(instance).running() > 0);
		probe(Fault.HANGING_LISTENERS, HANG);
		release(instance);
	}

	/** Starts one of the {@link Bursts}, and throws unless it ends. */
	void burst(int instance, String name) {
		post(instance, "/bursts/" + name);
		Assert.state(
				Waits.isTrue(BURST_TIMEOUT, Tables.POLL_INTERVAL,
						() -> this.primary.get().queryForObject(BURST_MESSAGES, Integer.class) == 0),
				() -> "M12: the listeners of the " + name + " have stalled");
	}

	private void release(int instance) {
		post(instance, "/slow/release");
		// the next fault could rightly cost these messages an attempt
		await("the slow work and the probes are done",
				() -> this.primary.get().queryForObject(MESSAGES, Integer.class) == 0);
	}

	private void probe(Fault fault, Duration atLeast) {
		List<String> shards = status(0).service().shards().stream().map(ShardInfo::id).toList();
		long end = Journal.now() + atLeast.toMillis();
		for (int sent = 0; sent < MIN_WAVES || Journal.now() < end; sent++) {
			if (!sendWave(fault, shards)) {
				return;
			}
		}
	}

	/** Sends a probe of each kind to each shard, and returns whether all were served. */
	private boolean sendWave(Fault fault, List<String> shards) {
		int wave = ++this.waves;
		long begin = Journal.now();
		CompletableFuture<Void> requests = Fleet.inParallel(shards.size(),
				(index) -> tryPost("/probes/" + wave + "/" + shards.get(index)));
		int expected = shards.size() * Kind.values().length;
		Waits.isTrue(PROBE_TIMEOUT, Tables.POLL_INTERVAL, () -> served(wave, begin).size() == expected);
		Set<Row> served = served(wave, begin);
		for (String shard : shards) {
			for (Kind kind : Kind.values()) {
				this.journal.add(new Probe(begin, fault, kind, shard, served.contains(new Row(wave, kind, shard))));
			}
		}
		requests.join();
		return served.size() == expected;
	}

	private Set<Row> served(int wave, long begin) {
		JdbcTemplate jdbc = this.primary.get();
		Set<Row> rows = new HashSet<>(jdbc.query(PROBES, new DataClassRowMapper<>(Row.class), wave));
		Tables.shardsAuditedSince(jdbc, begin).forEach((shard) -> rows.add(new Row(wave, Kind.JOB, shard)));
		return rows;
	}

	private void tryPost(String path) {
		try {
			this.fleet.send(HttpMethod.POST, path, PROBE_TIMEOUT);
		}
		catch (IOException ex) {
			// the history and the tables show what became of the request
		}
	}

	private Status status(int instance) {
		return Journal.JSON.readValue(send(instance, HttpMethod.GET, "/slow/status"), Status.class);
	}

	private void post(int instance, String path) {
		send(instance, HttpMethod.POST, path);
	}

	private String send(int instance, HttpMethod method, String path) {
		try {
			return this.fleet.send(instance, method, path, TIMEOUT);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(path + " has failed on instance " + instance, ex);
		}
	}

	private static void await(String what, BooleanSupplier condition) {
		Assert.state(Waits.isTrue(TIMEOUT, Tables.POLL_INTERVAL, condition), () -> "Waited in vain until " + what);
	}

}
