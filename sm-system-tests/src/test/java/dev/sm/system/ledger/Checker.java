package dev.sm.system.ledger;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import dev.sm.system.ledger.Account.Entry;
import dev.sm.system.ledger.Account.Kind;
import dev.sm.system.ledger.Account.Version;
import dev.sm.system.ledger.Event.Call;
import dev.sm.system.ledger.Event.Execution;
import dev.sm.system.ledger.Event.Failure;
import dev.sm.system.ledger.Event.Firing;
import dev.sm.system.ledger.Event.Message;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Outcome;
import dev.sm.system.ledger.Event.Receipt;
import dev.sm.system.ledger.Event.Run;
import dev.sm.system.ledger.Event.Use;
import dev.sm.system.ledger.Operation.Action;
import dev.sm.system.ledger.Operation.Channel;
import dev.sm.system.ledger.Operation.Commit;
import dev.sm.system.ledger.Tables.Audit;

import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;

/**
 * Compares the history of a run with the tables at its end. It knows no scenarios: each
 * check holds for any operations and faults. An operation that has failed may have
 * committed or not, and the tables say which.
 */
final class Checker {

	private static final long RECOVERY_MILLIS = 30_000;

	static final long MEMORY_MILLIS = 2_000;

	static final long WRITE_BEHIND_MILLIS = 2_000;

	/**
	 * How late a write-behind update may commit before a lossy failover. An instance can
	 * stall for seconds while the replica is copied, and cannot flush meanwhile.
	 */
	static final long LATE_FLUSH_MILLIS = 8_000;

	private static final long BACKOFF_MILLIS = 500;

	private final List<Event> history;

	private final Tables tables;

	private final boolean lossReported;

	private final List<Outage> outages;

	private final Map<Integer, Operation> operations = new HashMap<>();

	private final List<Violation> violations = new ArrayList<>();

	/**
	 * @param history all events, in the order of their begin
	 * @param lossReported whether an instance has logged that write-behind updates may be
	 * lost
	 */
	Checker(List<Event> history, Tables tables, boolean lossReported) {
		this.history = history;
		this.tables = tables;
		this.lossReported = lossReported;
		this.outages = all(Outage.class);
		all(Call.class).forEach((call) -> this.operations.put(call.operation().id(), call.operation()));
	}

	List<Violation> check() {
		this.outages.forEach(this::checkAvailability);
		checkExecutions();
		grouped(Call.class, (call) -> call.operation().account()).forEach(this::checkAnswers);
		all(Receipt.class).forEach(this::checkReceipt);
		grouped(Receipt.class, (receipt) -> receipt.id() + receipt.ownership()).values().forEach(this::checkRepeats);
		checkMessages();
		Stream.concat(this.tables.accounts().keySet().stream(), this.tables.postings().keySet().stream())
			.distinct()
			.forEach(this::checkTransactions);
		this.tables.accounts().forEach(this::checkTimers);
		all(Firing.class).forEach(this::checkFiring);
		grouped(Use.class, Use::object).values().forEach(this::checkLiveObject);
		checkJob();
		grouped(Run.class, Run::id).values().forEach(this::checkRuns);
		checkBackoff();
		return this.violations;
	}

	private void checkAvailability(Outage outage) {
		if (outage.recovered() - outage.end() > RECOVERY_MILLIS) {
			report(Guarantee.O3, "", "requests failed for too long after " + outage);
		}
		if (outage.fault().mayRefuseCalls()) {
			return;
		}
		for (Call call : all(Call.class)) {
			boolean refused = Set.of(Outcome.NOT_EXECUTED, Outcome.OUTCOME_UNKNOWN).contains(call.answer().outcome());
			if (refused && call.begin() >= outage.begin() && call.end() <= outage.recovered()) {
				report(Guarantee.O5, call.operation().account(), "refused: " + call);
			}
		}
	}

	private void checkExecutions() {
		Map<Integer, List<Execution>> executions = grouped(Execution.class, Execution::request);
		for (Call call : all(Call.class)) {
			List<String> methods = executions.getOrDefault(call.request(), List.of())
				.stream()
				.map(Execution::method)
				.toList();
			boolean twice = Set.copyOf(methods).size() < methods.size();
			boolean denied = call.answer().outcome() == Outcome.NOT_EXECUTED && !methods.isEmpty();
			boolean invented = call.confirmed() && methods.isEmpty();
			if (twice || denied || invented) {
				report(Guarantee.R3, call.operation().account(), "the methods " + methods + " ran for " + call);
			}
		}
	}

	/**
	 * The answers for a durable account are linearizable if each is a prefix of the
	 * stored value, and none is shorter than an earlier one.
	 */
	private void checkAnswers(String key, List<Call> calls) {
		List<Call> stored = new ArrayList<>();
		for (Call call : calls.stream().filter(Call::confirmed).toList()) {
			if (call.operation().action() == Action.VISIT) {
				checkVisit(key, call);
				continue;
			}
			Version seen = call.answer().seen();
			if (stored.stream()
				.anyMatch((earlier) -> earlier.end() < call.begin() && earlier.answer().seen().size() > seen.size())) {
				report(Guarantee.S1, key, "older than an earlier answer: " + call);
			}
			if (commitsLost(call.begin() - MEMORY_MILLIS, call.end())) {
				continue;
			}
			if (this.tables.account(key).startsWith(seen)) {
				stored.add(call);
			}
			else {
				Guarantee broken = commitsLost(Long.MIN_VALUE, call.end()) ? Guarantee.S6 : Guarantee.S5;
				report(broken, key, "confirmed, but not stored: " + call);
			}
		}
	}

	private void checkLiveObject(List<Use> uses) {
		String key = uses.get(0).key();
		List<String> ownerships = uses.stream().map(Use::ownership).filter(Objects::nonNull).distinct().toList();
		if (ownerships.size() > 1) {
			report(Guarantee.S7, key, "one object was used under " + ownerships);
		}
		for (Use use : uses) {
			if (use.left() != use.entered() + 1) {
				report(Guarantee.S7, key, "another use has overlapped with " + use);
			}
			if (use.ownership() == null && uses.stream().anyMatch((other) -> other.entered() > use.left())) {
				report(Guarantee.S7, key, "the object was used after its close: " + use);
			}
		}
	}

	private void checkVisit(String key, Call call) {
		if (Account.orEmpty(this.tables.visits().get(key)).has(call.request())
				|| commitsLost(call.begin() - MEMORY_MILLIS, call.end() + LATE_FLUSH_MILLIS)) {
			return;
		}
		boolean crashed = this.outages.stream()
			.filter((outage) -> outage.fault().mayEndSessions())
			.anyMatch((outage) -> call.end() + WRITE_BEHIND_MILLIS >= outage.begin()
					&& call.begin() <= outage.recovered());
		if (!crashed) {
			report(Guarantee.S2, key, "lost without a crash: " + call);
		}
		else if (!this.lossReported) {
			report(Guarantee.S3, key, "lost, and no instance has logged a loss: " + call);
		}
	}

	private void checkReceipt(Receipt receipt) {
		Operation operation = receipt.operation();
		if (commitsLost(receipt.message().sent(), receipt.begin())) {
			return;
		}
		if (!committed(receipt.message())) {
			report(Guarantee.M1, operation.account(), "its change has not committed: " + receipt);
		}
		else if (operation.target().equals(operation.account())
				&& receipt.seen().size() < receipt.message().version().size()) {
			report(Guarantee.S5, operation.account(),
					"the listener read the value from before its message: " + receipt);
		}
	}

	/** Checks the receipts of one message within one ownership. */
	private void checkRepeats(List<Receipt> receipts) {
		Operation operation = receipts.get(0).operation();
		// the messages of a batch that has failed are retried immediately, one by one
		int distance = (operation.channel() == Channel.BATCHED) ? 2 : 1;
		for (int i = distance; i < receipts.size(); i++) {
			long former = receipts.get(i - distance).begin();
			long again = receipts.get(i).begin();
			boolean allowed = operation.channel() != Channel.AT_LEAST_ONCE && again - former >= BACKOFF_MILLIS;
			if (!allowed && !commitsLost(former, again)) {
				report(Guarantee.M9, receipts.get(i).account(),
						"one owner got it " + receipts.size() + " times: " + receipts.get(i));
				return;
			}
		}
	}

	/**
	 * On each link between two accounts, what has arrived must be what was sent, in that
	 * order.
	 */
	private void checkMessages() {
		MultiValueMap<Link, Integer> sent = new LinkedMultiValueMap<>();
		MultiValueMap<Link, Integer> arrived = new LinkedMultiValueMap<>();
		this.tables.accounts().forEach((key, account) -> {
			for (Entry entry : account.entries()) {
				Operation operation = this.operations.get(entry.operation());
				if (entry.kind() == Kind.RECEIVED) {
					arrived.add(new Link(operation, key), operation.id());
				}
				else if (!entry.kind().ofListener()) {
					operation.receivers()
						.forEach((receiver) -> sent.add(new Link(operation, receiver), operation.id()));
				}
			}
		});
		all(Receipt.class).stream()
			.filter((receipt) -> receipt.operation().channel() == Channel.AT_LEAST_ONCE && committed(receipt.message()))
			.map((receipt) -> Map.entry(new Link(receipt.operation(), receipt.account()), receipt.operation().id()))
			.distinct()
			.forEach((mail) -> arrived.add(mail.getKey(), mail.getValue()));
		Stream.concat(sent.keySet().stream(), arrived.keySet().stream())
			.distinct()
			.forEach((link) -> checkLink(link, sent.getOrDefault(link, List.of()),
					arrived.getOrDefault(link, List.of())));
	}

	private void checkLink(Link link, List<Integer> sent, List<Integer> arrived) {
		String detail = "on " + link + ", " + sent + " were sent, and " + arrived + " arrived";
		if (!Set.copyOf(sent).equals(Set.copyOf(arrived))) {
			report(Guarantee.M1, link.to(), detail);
		}
		else if (arrived.size() > sent.size()) {
			report(Guarantee.M2, link.to(), detail);
		}
		else if (!arrived.equals(sent)) {
			report(Guarantee.M3, link.to(), detail);
		}
	}

	/**
	 * Each entry of a transaction has one row in the application's own table, and a
	 * rollback leaves neither.
	 */
	private void checkTransactions(String key) {
		List<String> rows = new ArrayList<>(this.tables.postings().getOrDefault(key, List.of()));
		for (Entry entry : this.tables.account(key).entries()) {
			Commit commit = entry.kind().ofListener() ? Commit.TRANSACTION
					: this.operations.get(entry.operation()).commit();
			if (!commit.commits()) {
				report(Guarantee.S1, key, entry + " was declined, but is stored");
			}
			else if (commit == Commit.TRANSACTION && !rows.remove(entry.toString())) {
				report(Guarantee.S1, key, entry + " has committed without its row");
			}
		}
		if (!rows.isEmpty()) {
			report(Guarantee.S1, key, "the rows " + rows + " have committed without their entries");
		}
	}

	/** Replays the entries of an account on a model of its timers. */
	private void checkTimers(String key, Account account) {
		Map<String, Integer> pending = new HashMap<>();
		for (Entry entry : account.entries()) {
			String timer = Operation.timer(entry.operation());
			if (entry.kind() == Kind.SCHEDULED) {
				pending.put(timer, entry.operation());
			}
			boolean possible = switch (entry.kind()) {
				case FIRED -> pending.remove(timer, entry.operation());
				case CANCELLED -> pending.remove(timer) != null;
				case NOT_CANCELLED -> !pending.containsKey(timer);
				default -> true;
			};
			if (!possible) {
				report(Guarantee.M4, key, entry + " while the timers were " + pending);
			}
		}
		if (!pending.isEmpty()) {
			report(Guarantee.M5, key, "the timers " + pending + " have never fired");
		}
	}

	private void checkFiring(Firing firing) {
		if (firing.lateness().isNegative()) {
			report(Guarantee.M5, firing.account(), "early: " + firing);
		}
		if (!Operation.timer(firing.operation()).equals(firing.timer())) {
			report(Guarantee.M5, firing.account(), "under another name: " + firing);
		}
	}

	/** An owner whose listener has failed must wait before the next attempt. */
	private void checkBackoff() {
		Map<String, List<Receipt>> receipts = grouped(Receipt.class, Receipt::id);
		for (Failure failure : all(Failure.class)) {
			for (Receipt receipt : receipts.getOrDefault(failure.id(), List.of())) {
				long wait = receipt.begin() - failure.begin();
				if (receipt.ownership().equals(failure.ownership()) && wait >= 0 && wait < BACKOFF_MILLIS) {
					report(Guarantee.M6, failure.account(), "again " + wait + " ms after " + failure);
				}
			}
		}
	}

	private void checkRuns(List<Run> runs) {
		if (runs.size() > 1) {
			report(Guarantee.J5, "", "ran twice: " + runs);
		}
	}

	private void checkJob() {
		Map<String, Audit> latest = new HashMap<>();
		for (Audit audit : this.tables.audits()) {
			Audit former = latest.put(audit.shard(), audit);
			if (former != null && (audit.run() == former.run() || audit.epoch() < former.epoch())) {
				report(Guarantee.J1, "", audit + " follows " + former);
			}
		}
	}

	private boolean committed(Message message) {
		return this.tables.account(message.operation().account()).startsWith(message.version());
	}

	/**
	 * Whether the database itself may have lost a commit of this period, which sm cannot
	 * prevent.
	 */
	private boolean commitsLost(long from, long to) {
		return this.outages.stream()
			.anyMatch(
					(outage) -> outage.fault() == Fault.LOSSY_FAILOVER && to >= outage.begin() && from <= outage.end());
	}

	private <E extends Event> List<E> all(Class<E> type) {
		return this.history.stream().filter(type::isInstance).map(type::cast).toList();
	}

	private <K, E extends Event> Map<K, List<E>> grouped(Class<E> type, Function<E, K> key) {
		return all(type).stream().collect(Collectors.groupingBy(key));
	}

	private void report(Guarantee guarantee, String account, String detail) {
		this.violations.add(new Violation(guarantee, account, detail));
	}

	/** Returns a violation with the history and the stored value of its account. */
	String explain(Violation violation) {
		String key = violation.account();
		String events = this.history.stream()
			.filter((event) -> event.concerns(key))
			.map(Event::toString)
			.collect(Collectors.joining("\n"));
		return "%s%nThe history:%n%sStored: %s%n".formatted(violation, events.indent(2), this.tables.account(key));
	}

	/** A broken guarantee. The account is empty if it concerns none. */
	record Violation(Guarantee guarantee, String account, String detail) {
	}

	private record Link(String from, String to, Channel channel) {

		Link(Operation operation, String to) {
			this(operation.account(), to, operation.channel());
		}

	}

}
