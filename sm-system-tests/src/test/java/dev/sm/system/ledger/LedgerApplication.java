package dev.sm.system.ledger;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletionException;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import dev.sm.job.JobRun;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;
import dev.sm.system.launcher.Waits;
import dev.sm.system.ledger.Account.Version;
import dev.sm.system.ledger.Event.Answer;
import dev.sm.system.ledger.Event.Outcome;
import dev.sm.system.ledger.Operation.Route;
import dev.sm.transaction.FencedTransactions;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * The application under test. It takes each request to its account by the operation's
 * route.
 */
@RestController
@EnableAutoConfiguration
@Import({ Accounts.class, Sessions.class, Invoices.class, Workshop.class, SlowWork.class, Bursts.class, Probes.class,
		Prices.class, Terminals.class, Wallets.class, Tills.class, Counters.class, Cards.class,
		LedgerApplication.Relay.class, LedgerApplication.Audits.class })
class LedgerApplication {

	private final Accounts accounts;

	private final Relay relay;

	private final Cards cards;

	private final Sessions sessions;

	LedgerApplication(Accounts accounts, Relay relay, Cards cards, Sessions sessions) {
		this.accounts = accounts;
		this.relay = relay;
		this.cards = cards;
		this.sessions = sessions;
	}

	public static void main(String[] args) {
		// a test that is killed cannot stop its instances
		ProcessHandle.current().parent().orElseThrow().onExit().thenRun(() -> Runtime.getRuntime().halt(1));
		SpringApplication.run(LedgerApplication.class, args);
	}

	@Bean
	static Journal journal(@Value("${ledger.directory}") String directory) throws IOException {
		return new Journal(Path.of(directory));
	}

	@PostMapping("/{seed}/{request}")
	Answer serve(@PathVariable long seed, @PathVariable int request) {
		Operation operation = Operation.of(seed, request);
		useSession(request / 4 % Sessions.KEYS);
		if (request % 8 == 0) {
			// Nobody waits for this call, so that it cannot change the request's outcome.
			this.cards.stamp("card" + request / 8 % Cards.KEYS, "card" + request / 8 / Cards.KEYS % Cards.KEYS);
		}
		try {
			Version seen = switch (operation.route()) {
				case DIRECT -> this.accounts.apply(operation.account(), request, operation);
				case FUTURE -> this.accounts.applyAsync(operation.account(), request, operation).join();
				case NESTED, NESTED_FUTURE -> this.relay.forward(operation.target(), request, operation);
			};
			return new Answer(Outcome.CONFIRMED, seen, null);
		}
		catch (RuntimeException ex) {
			return new Answer(outcome(ex), null, ex.toString());
		}
	}

	@PostMapping("/sessions/{number}")
	void useSession(@PathVariable int number) {
		// Nobody waits for this call, so that it cannot change the request's outcome.
		this.sessions.use("session" + number, null);
	}

	private static Outcome outcome(Throwable failure) {
		if (failure instanceof CompletionException) {
			return outcome(failure.getCause());
		}
		if (failure instanceof Accounts.DeclinedException) {
			return Outcome.DECLINED;
		}
		if (failure instanceof OwnerUnavailableException) {
			return Outcome.NOT_EXECUTED;
		}
		return (failure instanceof OutcomeUnknownException) ? Outcome.OUTCOME_UNKNOWN : Outcome.FAILED;
	}

	/** A keyed method that calls another one. */
	static class Relay {

		private final Accounts accounts;

		Relay(Accounts accounts) {
			this.accounts = accounts;
		}

		Version forward(@ShardKey String key, int request, Operation operation) {
			this.accounts.recordExecution(key, request, "forward");
			if (operation.route() == Route.NESTED_FUTURE) {
				return this.accounts.applyAsync(operation.account(), request, operation).join();
			}
			return this.accounts.apply(operation.account(), request, operation);
		}

	}

	/**
	 * A job that numbers its runs without a lock, so only the fence keeps a former owner
	 * from taking a number twice.
	 */
	record Audits(FencedTransactions fence, JdbcTemplate jdbc, Journal journal) {

		private static final String NEXT_NUMBER = "select count(*) from audit where shard = ?";

		private static final String INSERT = "insert into audit (shard, run, epoch, written) values (?, ?, ?, ?)";

		@ShardScheduled(fixedDelay = 1000)
		void audit(Shard shard, JobRun run) {
			String id = "shard %s, epoch %d, due %s, attempt %d".formatted(shard.id(), shard.epoch(), run.due(),
					run.attempt());
			this.journal.add(new Event.Run(Journal.now(), id));
			this.fence.run(shard, () -> {
				int number = this.jdbc.queryForObject(NEXT_NUMBER, Integer.class, shard.id());
				// stands for work, so that pauses and kills often hit an open transaction
				Waits.sleep(300);
				this.jdbc.update(INSERT, shard.id(), number, shard.epoch(), Journal.now());
			});
		}

	}

}
