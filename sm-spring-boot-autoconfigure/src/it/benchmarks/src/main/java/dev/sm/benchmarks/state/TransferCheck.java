package dev.sm.benchmarks.state;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;

import dev.sm.benchmarks.chaos.Waits;
import dev.sm.benchmarks.state.TransferApplication.Account;
import dev.sm.benchmarks.state.TransferApplication.Transfer;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.http.HttpMethod;
import org.springframework.util.Assert;

/**
 * Checks that each message and each timer of a {@link TransferApplication} counts exactly
 * once, and in its order. Clients send each batch until it is acknowledged, so the check
 * knows what every balance must be. They keep a backlog, so that each fault meets
 * messages. The faults hit the owner of the hot account, whose payments must each get a
 * number of their own.
 */
public final class TransferCheck {

	private static final int WRITERS = 8;

	private static final int HOT_CALLERS = 24;

	private static final int SHARDS = 16;

	private static final int MORE_SHARDS = 24;

	/**
	 * A fault begins with at least so many messages, and clients pause at six times that.
	 */
	private static final int BACKLOG = 500;

	private static final Duration PATIENCE = Duration.ofMinutes(5);

	private final AtomicIntegerArray batches = new AtomicIntegerArray(TransferApplication.ACCOUNTS);

	private final AtomicInteger acknowledged = new AtomicInteger();

	/** The numbers with which the hot account has confirmed payments. */
	private final Set<Integer> payments = ConcurrentHashMap.newKeySet();

	private final AtomicInteger violations = new AtomicInteger();

	private final Fleet fleet;

	private volatile int backlog;

	private volatile boolean ended;

	private TransferCheck(Fleet fleet) {
		this.fleet = fleet;
	}

	/**
	 * Runs the check.
	 * @param args {@code postgresql}, {@code mariadb} or {@code mysql}; the least number
	 * of transfers
	 */
	public static void main(String[] args) throws IOException {
		Assert.isTrue(args.length == 2, "use: postgresql|mariadb|mysql TRANSFERS");
		Fleet fleet = new Fleet(args[0], Fleet.DISTANT, SHARDS, "-Xmx256m", "-XX:+UseSerialGC",
				TransferApplication.class.getName());
		fleet.run(() -> new TransferCheck(fleet).run(Integer.parseInt(args[1])), TransferApplication.TABLE,
				TransferApplication.LISTS);
	}

	private boolean run(int transfers) {
		Writes writes = new Writes(this.fleet.jdbc(), String.valueOf(TransferApplication.HOT));
		CompletableFuture<Void> callers = Fleet.inParallel(HOT_CALLERS, (caller) -> pay());
		CompletableFuture<Void> writers = Fleet.inParallel(WRITERS, this::write);
		CompletableFuture<Void> watcher = Fleet.inParallel(1, (only) -> watch());
		List<Runnable> faults = List.of(this.fleet::breakConnections, () -> this.fleet.kill(hotOwner()),
				() -> this.fleet.pause(hotOwner()), () -> this.fleet.restart(0, MORE_SHARDS),
				() -> this.fleet.restart(1, MORE_SHARDS), () -> this.fleet.restart(2, MORE_SHARDS));
		for (int step = 0; step <= faults.size(); step++) {
			int goal = Math.max(this.acknowledged.get() + BACKLOG, transfers * (step + 1) / (faults.size() + 1));
			Waits.until(goal + " transfers are acknowledged", PATIENCE,
					() -> (this.acknowledged.get() >= goal && this.backlog >= BACKLOG) || writers.isDone());
			this.fleet.print(this.acknowledged + " transfers, of which " + this.backlog + " wait");
			if (step < faults.size()) {
				faults.get(step).run();
			}
		}
		this.ended = true;
		writers.join();
		callers.join();
		watcher.join();
		Waits.until("the table is empty", Duration.ofMinutes(1), () -> {
			Waits.sleep(250);
			return this.fleet.count("sm_message") == 0;
		});
		this.fleet.print("the table is empty");
		checkPayments(writes);
		checkAccounts();
		checkLists();
		checkTimers();
		return this.violations.get() == 0;
	}

	private int hotOwner() {
		return this.fleet.numberOf(this.fleet.ask(HttpMethod.GET, "/hot-owner"));
	}

	private void write(int writer) {
		for (int id = writer; !this.ended; id = (id + WRITERS) % TransferApplication.ACCOUNTS) {
			if (id == TransferApplication.HOT) {
				continue;
			}
			Waits.until("the backlog shrinks", PATIENCE, () -> this.backlog < 6 * BACKLOG || this.ended);
			// two at a time, because the second cancels and replaces timers of the first
			for (int batch = 0; batch < 2; batch++) {
				this.fleet.ask(HttpMethod.PUT, "/accounts/" + id + "/" + this.batches.getAndIncrement(id));
				this.acknowledged.addAndGet(TransferApplication.BATCH);
			}
			if (this.fleet.isStarting()) {
				Waits.sleep(4000);
			}
		}
	}

	private void pay() {
		while (!this.ended) {
			int number = Integer.parseInt(this.fleet.ask(HttpMethod.POST, "/accounts/" + TransferApplication.HOT));
			require(this.payments.add(number), "two payments were confirmed as number " + number);
			this.fleet.yieldToStart();
		}
	}

	/** Follows the backlog, and sees what is left of it when the shards change. */
	private void watch() {
		CompletableFuture<Void> change = Fleet.inParallel(1, (only) -> {
			while (Integer.parseInt(this.fleet.ask(HttpMethod.GET, "/shard-count")) != MORE_SHARDS) {
				Assert.state(!this.ended, "the number of shards has not changed");
				Waits.sleep(250);
			}
			int old = this.fleet.count("sm_message where not timer and shard_count = " + SHARDS);
			this.fleet.print("there are " + MORE_SHARDS + " shards, and " + old + " messages wait for the former ones");
			require(old > 0, "the change of shards has met no message");
		});
		while (!this.ended) {
			this.backlog = this.fleet.count("sm_message where not timer");
			Waits.sleep(250);
		}
		change.join();
	}

	/**
	 * A payment whose request failed may have committed, so the account has the count.
	 */
	private void checkPayments(Writes writes) {
		int committed = account(TransferApplication.HOT).batches();
		this.batches.set(TransferApplication.HOT, committed);
		require(Collections.max(this.payments) < committed, "a confirmed payment is lost");
		IntSummaryStatistics groups = writes.groups(Account.class, Account::batches);
		require(groups.getMax() > 1, "no payments have shared a write");
		this.fleet.print("the hot account confirmed %d of its %d payments, which took %d writes, with up to %d in one"
			.formatted(this.payments.size(), committed, groups.getCount(), groups.getMax()));
	}

	private void checkLists() {
		int several = this.fleet.count("credit_list where messages > 1");
		int mixed = this.fleet.count("credit_list where accounts > 1");
		require(mixed > 0, "no list had credits of several accounts");
		require(this.fleet.hasLogged(TransferApplication.LIST_FAILURE), "no list of several credits has failed");
		this.fleet.print("of %d lists, %d had several credits, up to %d, and %d had several accounts".formatted(
				this.fleet.count("credit_list"), several,
				this.fleet.jdbc().queryForObject("select max(messages) from credit_list", Integer.class), mixed));
	}

	private void checkAccounts() {
		long[] balances = new long[TransferApplication.ACCOUNTS];
		for (int id = 0; id < balances.length; id++) {
			for (int batch = 0; batch < this.batches.get(id); batch++) {
				for (Transfer transfer : TransferApplication.transfers(id, batch)) {
					balances[transfer.from()] -= transfer.amount();
					balances[transfer.to()] += transfer.amount();
				}
			}
		}
		long sum = 0;
		int retried = 0;
		for (int id = 0; id < balances.length; id++) {
			Account account = account(id);
			require(account.balance() == balances[id] && account.outOfOrder() == 0,
					"account " + id + " should have " + balances[id] + ", all in order, and is " + account);
			sum += account.balance();
			retried += account.retried();
		}
		require(retried > 0, "no listener has failed");
		this.fleet.print("%s transfers, %d of them after a failure; the sum of all balances is %d"
			.formatted(this.acknowledged, retried, sum));
	}

	private void checkTimers() {
		int set = this.acknowledged.get() / TransferApplication.BATCH;
		int drafts = this.fleet.count("timer_outcome where timer like '" + TransferApplication.DRAFT + "%'");
		int fired = this.fleet.count("timer_outcome where fired") - drafts;
		int cancelled = this.fleet.count("timer_outcome where not fired");
		int distinct = this.fleet.count("(select distinct timer from timer_outcome) timers");
		require(distinct == set + drafts && fired + cancelled == set, "a timer has no outcome, or two");
		require(fired > 0 && cancelled > 0, "all timers have the same outcome");
		require(drafts < set / 2, "no draft was replaced before it fired");
		this.fleet
			.print("of %d timers, %d fired and %d were cancelled; of %d drafts, %d fired before they were replaced"
				.formatted(set, fired, cancelled, set / 2, drafts));
	}

	private Account account(int id) {
		return JsonMapper.shared().readValue(this.fleet.ask(HttpMethod.GET, "/accounts/" + id), Account.class);
	}

	private void require(boolean condition, String violation) {
		if (!condition && this.violations.incrementAndGet() <= 10) {
			this.fleet.print("WRONG: " + violation);
		}
	}

}
