package dev.sm.system.ledger;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import dev.sm.system.launcher.Fleet;
import dev.sm.system.launcher.Waits;
import dev.sm.system.ledger.Account.Entry;
import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Cluster.Store;
import dev.sm.system.ledger.Event.Announcement;
import dev.sm.system.ledger.Event.Call;
import dev.sm.system.ledger.Event.Command;
import dev.sm.system.ledger.Event.Firing;
import dev.sm.system.ledger.Event.Groups;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Payment;
import dev.sm.system.ledger.Event.Quote;
import dev.sm.system.ledger.Event.Use;
import dev.sm.system.ledger.InvoiceChecker.Invoice;
import dev.sm.system.ledger.Payers.Payee;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs random operations through random faults, and checks their history. The module's
 * README has the options.
 */
@Tag("full")
class LedgerTests {

	private final String database = System.getProperty("ledger.database", "postgresql");

	private final long seed = Long.getLong("ledger.seed", System.currentTimeMillis());

	private final int rounds = Integer.getInteger("ledger.rounds", 1);

	private final String faults = System.getProperty("ledger.faults", ".*");

	private final String earlierSm = System.getProperty("ledger.earlier");

	private final String setup = System.getProperty("ledger.setup");

	@TempDir(cleanup = CleanupMode.ON_SUCCESS)
	private Path directory;

	@Test
	void allGuaranteesHoldThroughFaults() throws IOException {
		Store store = (this.seed % 2 == 0) ? Store.JDBC : Store.REDIS;
		System.out.printf("Seed %d, with the store %s. Logs and events are in %s, and stay after a failure.%n",
				this.seed, store, this.directory);
		try (Journal journal = new Journal(this.directory);
				Cluster cluster = new Cluster(this.directory, store, this.earlierSm, journal)) {
			long begin = Journal.now();
			cluster.start(this.database, this.setup);
			System.out.printf("The start took %d ms%n", Journal.now() - begin);
			boolean finished = run(cluster, journal);
			cluster.fleet().stop();
			List<Event> history = Journal.readAll(this.directory);
			Tables tables = Tables.read(cluster.jdbc());
			printCounts(history, tables);
			RepairChecker repairs = RepairChecker.of(history, cluster.jdbc());
			printCounts("Repairs", repairs.repairs().stream().map((repair) -> repair.step() + " " + repair.outcome()));
			CardChecker cards = CardChecker.of(cluster.jdbc());
			System.out.println("Vouchers that wait for the other release: " + cards.waitingVouchers());
			TillChecker tills = TillChecker.of(history, cluster.jdbc());
			printCounts("Writes of tills", tills.writers().stream());
			CounterWrites counters = cluster.watchesCounters() ? CounterWrites.read(cluster.jdbc())
					: CounterWrites.UNWATCHED;
			System.out.println("Writes of counters in a group of several: " + counters.shared());
			verify(new Checker(history, tables, cluster.fleet().hasLogged("may have lost their last updates")),
					List.of(checkInvoices(cluster, tables), repairs.check(), new HarmChecker(history).check(),
							BackplaneChecker.of(history, cluster.jdbc()).check(),
							PaymentChecker.of(history, cluster.jdbc()).check(), tills.check(),
							new CounterChecker(history, counters.late()).check(), cards.check()));
			assertThat(finished).as("M6 and J2: after the faults, no message waits, and the job runs for each shard")
				.isTrue();
			if (all(history, Outage.class).anyMatch((outage) -> outage.fault().isPlanned())) {
				assertThat(cards.releasesHaveMet()).as("a release has updated values with a field that it lacks")
					.isTrue();
			}
			assertThat(history.stream().anyMatch(Use.class::isInstance)).as("live objects were used").isTrue();
			assertThat(repairs.repairs()).filteredOn("outcome", Event.Outcome.CONFIRMED)
				.extracting(Event.Repair::step)
				.as("the repairs that were confirmed")
				.contains(Step.APPEND, Step.SET, Step.REMOVE, Step.CORRECT, Step.CANCEL, Step.RETRY, Step.DISCARD);
			assertBackplaneWasUsed(history);
			assertPaymentsWereRetried(Payee.WALLETS, history);
			if (hasTills()) {
				assertPaymentsWereRetried(Payee.TILLS, history);
				assertThat(tills.writers()).as("the writers of the tills").contains("sm", "SQL");
				assertThat(all(history, Groups.class)).as("some payments to a till have shared a transaction")
					.anyMatch((groups) -> groups.shared() > 0);
			}
			if (cluster.watchesCounters()) {
				assertKindsWereShared(counters);
			}
			assertThat(timersTogether(history)).as("some batch had several timers of one account")
				.anyMatch((count) -> count > 1);
		}
	}

	/** Returns whether all messages and jobs were done in the end. */
	private boolean run(Cluster cluster, Journal journal) {
		try (Operators operators = new Operators(cluster, journal)) {
			try (Clients clients = new Clients(cluster.fleet(), this.seed, journal);
					Shoppers shoppers = new Shoppers(cluster.fleet());
					Payers toWallets = new Payers(Payee.WALLETS, cluster.fleet(), journal);
					Payers toTills = new Payers(Payee.TILLS, cluster.fleet(), journal);
					Clerk clerk = new Clerk(cluster.jdbcThroughProxy().getDataSource())) {
				operators.start();
				shoppers.start();
				toWallets.start();
				if (hasTills()) {
					toTills.start();
					clerk.start();
				}
				injectFaults(cluster, clients, operators, journal);
				operators.finish();
			}
			return awaitMessagesAndJobs(cluster, Long.MAX_VALUE);
		}
	}

	/** Each round has each fault once. A new release is always rolled back. */
	private List<Fault> chooseFaults(Cluster cluster, SplittableRandom random) {
		List<Fault> chosen = new ArrayList<>();
		for (int round = 0; round < this.rounds; round++) {
			List<Fault> remaining = new ArrayList<>(cluster.possibleFaults());
			remaining.removeIf((fault) -> !fault.name().matches(this.faults));
			while (!remaining.isEmpty()) {
				chosen.add(remaining.remove(random.nextInt(remaining.size())));
			}
		}
		if (chosen.stream().filter(Fault::isPlanned).count() % 2 == 1) {
			chosen.add(Fault.RELEASE_CHANGE);
		}
		assertThat(chosen).as("the possible faults that match %s", this.faults).isNotEmpty();
		return chosen;
	}

	private void injectFaults(Cluster cluster, Clients clients, Operators operators, Journal journal) {
		SplittableRandom random = new SplittableRandom(this.seed);
		clients.awaitService();
		for (Fault fault : chooseFaults(cluster, random)) {
			long preparation = Journal.now();
			if (fault == Fault.KILL || fault.isPlanned()) {
				// a restart would revive what an earlier fault has stopped for good
				assertThat(awaitMessagesAndJobs(cluster, System.currentTimeMillis()))
					.as("M6 and J2: messages and the job go on without a restart")
					.isTrue();
				operators.correct(3);
			}
			cluster.prepare(fault);
			clients.skip((operation) -> meetsKnownLimit(fault, operation));
			long begin = Journal.now();
			cluster.inject(fault, random, maxReadOnly());
			long end = Journal.now();
			operators.correct(0);
			clients.awaitService();
			clients.skip((_) -> false);
			journal.add(new Outage(begin, end, Journal.now(), fault));
			System.out.printf("%s took %d ms, its preparation %d ms, and the recovery %d ms%n", fault, end - begin,
					begin - preparation, Journal.now() - end);
			// the next fault would clear the memory of the owners, and with it what this
			// one has left there
			clients.awaitService();
		}
	}

	/** Whether the manual says that an operation can wait until a timeout. */
	private static boolean meetsKnownLimit(Fault fault, Operation operation) {
		return switch (fault) {
			// See "Change the number of shards" in production.md: a nested call waits for
			// a new shard while its caller holds up the drop of an old one.
			case RESHARDING -> operation.route().isNested();
			// See "Set the concurrency" in messages.md: transactions take the connections
			// that the listeners have left, and wait for an update that needs one too.
			case NESTED_QUERIES -> operation.commit().hasTransaction();
			default -> false;
		};
	}

	/** A longer run has longer read-only times, up to two minutes. */
	private Duration maxReadOnly() {
		return Duration.ofSeconds(Math.min(15L * this.rounds * this.rounds, 120));
	}

	private boolean awaitMessagesAndJobs(Cluster cluster, long dueBy) {
		long now = Journal.now();
		// the backoff of a message grows with the time for which the database was
		// read-only
		Duration timeout = maxReadOnly().multipliedBy(2).plusSeconds(90);
		return Waits.isTrue(timeout, Tables.POLL_INTERVAL, () -> Tables.waitingMessages(cluster.jdbc(), dueBy) == 0
				&& Tables.shardsAuditedSince(cluster.jdbc(), now).size() >= cluster.shards());
	}

	private List<Violation> checkInvoices(Cluster cluster, Tables tables) {
		List<Invoice> invoices = InvoiceChecker.read(cluster.jdbc());
		printCounts("Invoices by tenant", invoices.stream().map(Invoice::tenant));
		return new InvoiceChecker(tables.accounts(), invoices).check();
	}

	private void verify(Checker checker, List<List<Violation>> ofOtherCheckers) throws IOException {
		List<Violation> violations = new ArrayList<>(checker.check());
		ofOtherCheckers.forEach(violations::addAll);
		Files.write(this.directory.resolve("violations.txt"), violations.stream().map(Violation::toString).toList());
		Map<Guarantee, Integer> broken = new TreeMap<>();
		for (Violation violation : violations) {
			if (broken.merge(violation.guarantee(), 1, Integer::sum) == 1) {
				System.out.println(checker.explain(violation));
			}
		}
		assertThat(broken).as("the violations with seed %d, which are listed in %s", this.seed, this.directory)
			.isEmpty();
	}

	/** An earlier sm may lack the keyed rows that the {@link Tills} need. */
	private boolean hasTills() {
		return this.earlierSm == null;
	}

	private static void assertPaymentsWereRetried(Payee payee, List<Event> history) {
		assertThat(answersByPayment(payee.select(history)))
			.as("some payment to the %s was answered more than once", payee)
			.anyMatch((count) -> count > 1);
	}

	/** An earlier sm may share only plain updates, and only on PostgreSQL. */
	private void assertKindsWereShared(CounterWrites counters) {
		if (this.earlierSm == null || this.database.equalsIgnoreCase("postgresql")) {
			assertThat(counters.shared().keySet()).as("the kinds of writes that were in a group of several counters")
				.containsAll((this.earlierSm == null) ? CounterWrites.KINDS : List.of("UPDATE"));
		}
	}

	/** A backplane that nobody uses would break no guarantee. */
	private static void assertBackplaneWasUsed(List<Event> history) {
		assertThat(all(history, Announcement.class).findAny()).as("a broadcast that has arrived").isPresent();
		assertThat(all(history, Quote.class).filter(Quote::hit).map(Quote::process).distinct())
			.as("the processes that have answered from their caches")
			.hasSizeGreaterThanOrEqualTo(Fleet.SIZE);
		assertThat(all(history, Command.class).anyMatch((command) -> command.answer() != null))
			.as("a command was answered")
			.isTrue();
	}

	private static <E extends Event> Stream<E> all(List<Event> history, Class<E> type) {
		return history.stream().filter(type::isInstance).map(type::cast);
	}

	private static Stream<Long> answersByPayment(List<Event> history) {
		return all(history, Payment.class).filter((payment) -> payment.answer() != null)
			.collect(Collectors.groupingBy(Payment::id, Collectors.counting()))
			.values()
			.stream();
	}

	private static Stream<Long> timersTogether(List<Event> history) {
		return history.stream().filter(Firing.class::isInstance).map((firing) -> ((Firing) firing).together());
	}

	private static void printCounts(List<Event> history, Tables tables) {
		printCounts("Events", history.stream().map((event) -> event.getClass().getSimpleName()));
		printCounts("Outcomes",
				history.stream().filter(Call.class::isInstance).map((call) -> ((Call) call).answer().outcome()));
		printCounts("Stored entries",
				tables.accounts().values().stream().flatMap((account) -> account.entries().stream()).map(Entry::kind));
		printCounts("Timers by their number in a batch", timersTogether(history));
		printCounts("Cached reads", all(history, Quote.class).map((quote) -> quote.hit() ? "hit" : "miss"));
		printCounts("Commands", all(history, Command.class).map(Command::outcome));
		for (Payee payee : Payee.values()) {
			List<Event> ofPayee = payee.select(history);
			printCounts("Attempts to pay " + payee,
					all(ofPayee, Payment.class).map((payment) -> (payment.answer() != null) ? "answered" : "failed"));
			printCounts("Payments to " + payee + " by their number of answers", answersByPayment(ofPayee));
		}
		System.out.printf("Transactions for tills: %d with one caller, %d with several%n",
				all(history, Groups.class).mapToLong(Groups::single).sum(),
				all(history, Groups.class).mapToLong(Groups::shared).sum());
		System.out.println("Runs of the job: " + tables.audits().size());
	}

	private static void printCounts(String name, Stream<?> values) {
		System.out.println(name + ": "
				+ values.collect(Collectors.groupingBy(String::valueOf, TreeMap::new, Collectors.counting())));
	}

}
