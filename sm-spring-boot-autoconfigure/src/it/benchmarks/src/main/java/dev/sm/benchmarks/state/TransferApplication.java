package dev.sm.benchmarks.state;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

import dev.sm.call.ShardKey;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.routing.ShardRouter;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/**
 * An application whose accounts transfer money to each other by messages. Each batch of
 * transfers also sets a named timer, on one of a few keys. Each second batch tries to
 * cancel that of the one before, and its own replaces a draft of the same name. Accounts
 * with an odd id send to a batch listener, and the others to one for single messages. One
 * account is hot: many callers make it pay, mostly without a transaction, while both
 * listeners credit it.
 */
@RestController
@EnableAutoConfiguration
@Import(BrokenConnections.class)
class TransferApplication {

	/** It has no key, so that a timer that counts twice leaves two rows. */
	static final String TABLE = "create table timer_outcome (timer varchar(40), fired boolean)";

	/** Has a row for each list that the batch listener has committed. */
	static final String LISTS = "create table credit_list (messages int, accounts int)";

	static final String LIST_FAILURE = "A list of several credits has failed";

	/** The message of a timer that will be replaced begins so. */
	static final String DRAFT = "draft ";

	static final int HOT = 1;

	static final int ACCOUNTS = 200;

	static final int BATCH = 50;

	/** An account transfers to so many others, in turn. */
	private static final int PAYEES = 10;

	private static final int TIMER_KEYS = 5;

	/** One credit in so many fails at its first attempt. */
	private static final int FAILING = 200;

	private final KeyedState<Account> accounts;

	private final Inbox<Transfer> credits;

	private final Inbox<Transfer> batchedCredits;

	private final Inbox<String> timers;

	private final TransactionTemplate transactions;

	private final JdbcTemplate jdbc;

	private final ShardRouter router;

	TransferApplication(KeyedStates states, Inboxes inboxes, TransactionTemplate transactions, JdbcTemplate jdbc,
			ShardRouter router) {
		this.transactions = transactions;
		this.jdbc = jdbc;
		this.router = router;
		this.accounts = states.durable("accounts", Account.class);
		this.credits = inboxes.transactional("credits", Transfer.class, this::credit);
		this.batchedCredits = inboxes.batched("batched-credits", Transfer.class, this::creditAll);
		this.timers = inboxes.transactional("timers", String.class, (timer) -> record(timer.message(), true));
	}

	public static void main(String[] args) {
		SpringApplication.run(TransferApplication.class, args);
	}

	/** Returns the transfers of a batch, so that the check can compute each balance. */
	static List<Transfer> transfers(int from, int batch) {
		Random amounts = new Random((long) batch * ACCOUNTS + from);
		int size = (from == HOT) ? 1 : BATCH;
		return IntStream.range(batch * size, (batch + 1) * size)
			.mapToObj((n) -> new Transfer(from, (from + 1 + n % PAYEES) % ACCOUNTS, n / PAYEES + 1,
					1 + amounts.nextInt(1_000_000)))
			.toList();
	}

	/** Takes only the next batch, so that a client may send one again. */
	@Transactional
	@PutMapping("/accounts/{id}/{batch}")
	void transfer(@ShardKey @PathVariable String id, @PathVariable int batch) {
		List<Transfer> transfers = transfers(Integer.parseInt(id), batch);
		AtomicBoolean isNext = new AtomicBoolean();
		this.accounts.update(id, (old) -> {
			Account account = Objects.requireNonNullElse(old, Account.EMPTY);
			isNext.set(account.batches() == batch);
			return isNext.get() ? account.debit(transfers) : old;
		});
		if (!isNext.get()) {
			return;
		}
		transfers.forEach(this::send);
		String key = "timers-" + Integer.parseInt(id) % TIMER_KEYS;
		String name = id + "/" + batch;
		if (batch % 2 == 0) {
			// both are due so soon that either they or the next batch may win
			String next = id + "/" + (batch + 1);
			this.timers.schedule(key, name, name, within(500));
			this.timers.schedule(key, next, DRAFT + next, within(500));
			return;
		}
		String previous = id + "/" + (batch - 1);
		if (this.timers.cancel(key, previous)) {
			record(previous, false);
		}
		this.timers.schedule(key, name, name, within(5000));
	}

	private static Instant within(int millis) {
		return Instant.now().plusMillis(ThreadLocalRandom.current().nextInt(millis));
	}

	/** Makes the next transfer of the hot account, and returns its number, from 0. */
	@PostMapping("/accounts/{id}")
	int pay(@ShardKey @PathVariable String id) {
		boolean inTransaction = ThreadLocalRandom.current().nextInt(25) == 0;
		return inTransaction ? this.transactions.execute((status) -> payNext(id)) : payNext(id);
	}

	private int payNext(String id) {
		return this.accounts.invoke(id, (entry) -> {
			Account account = Objects.requireNonNullElse(entry.getValue(), Account.EMPTY);
			List<Transfer> transfers = transfers(HOT, account.batches());
			entry.setValue(account.debit(transfers));
			transfers.forEach(this::send);
			// the next change sends the same transfer, so this one must vanish
			if (ThreadLocalRandom.current().nextInt(25) == 0) {
				throw new ResponseStatusException(HttpStatus.CONFLICT);
			}
			return account.batches();
		});
	}

	private void send(Transfer transfer) {
		Inbox<Transfer> inbox = (transfer.from() % 2 == 1) ? this.batchedCredits : this.credits;
		inbox.send(String.valueOf(transfer.to()), transfer);
	}

	private void creditAll(List<Delivery<Transfer>> deliveries) {
		this.jdbc.update("insert into credit_list values (?, ?)", deliveries.size(),
				deliveries.stream().map(Delivery::key).distinct().count());
		try {
			deliveries.forEach(this::credit);
		}
		catch (IllegalStateException ex) {
			if (deliveries.size() > 1) {
				System.out.println(LIST_FAILURE);
			}
			throw ex;
		}
	}

	private void credit(Delivery<Transfer> delivery) {
		this.accounts.update(delivery.key(), (old) -> Objects.requireNonNullElse(old, Account.EMPTY).credit(delivery));
		// after the update, so that the rollback has something to undo
		Assert.state(delivery.attempt() > 1 || delivery.message().amount() % FAILING != 0, "a planned failure");
	}

	private void record(String timer, boolean fired) {
		this.jdbc.update("insert into timer_outcome values (?, ?)", timer, fired);
	}

	@GetMapping("/accounts/{id}")
	Account show(@ShardKey @PathVariable String id) {
		return Objects.requireNonNullElse(this.accounts.get(id), Account.EMPTY);
	}

	@GetMapping("/hot-owner")
	String hotOwner() {
		return this.router.ownerFor(String.valueOf(HOT)).orElseThrow().participantId();
	}

	@GetMapping("/shard-count")
	String shardCount() {
		return String.valueOf(this.router.fixedShards().orElse(0));
	}

	/**
	 * @param number counts the transfers between these two accounts, from 1
	 */
	record Transfer(int from, int to, int number, long amount) {
	}

	/**
	 * @param lastNumbers the last transfer from each payer
	 * @param outOfOrder the credits that did not follow the last one of their payer
	 * @param retried the credits that had failed before
	 */
	record Account(long balance, int batches, Map<Integer, Integer> lastNumbers, int outOfOrder, int retried) {

		static final Account EMPTY = new Account(0, 0, Map.of(), 0, 0);

		Account debit(List<Transfer> batch) {
			return new Account(this.balance - batch.stream().mapToLong(Transfer::amount).sum(), this.batches + 1,
					this.lastNumbers, this.outOfOrder, this.retried);
		}

		Account credit(Delivery<Transfer> delivery) {
			Transfer transfer = delivery.message();
			Map<Integer, Integer> numbers = new HashMap<>(this.lastNumbers);
			boolean follows = transfer.number() == numbers.getOrDefault(transfer.from(), 0) + 1;
			numbers.put(transfer.from(), transfer.number());
			return new Account(this.balance + transfer.amount(), this.batches, numbers,
					this.outOfOrder + (follows ? 0 : 1), this.retried + ((delivery.attempt() > 1) ? 1 : 0));
		}

	}

}
