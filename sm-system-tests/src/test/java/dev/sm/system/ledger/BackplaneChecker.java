package dev.sm.system.ledger;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Event.Announcement;
import dev.sm.system.ledger.Event.Command;
import dev.sm.system.ledger.Event.Completion;
import dev.sm.system.ledger.Event.Eviction;
import dev.sm.system.ledger.Event.Gap;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Outcome;
import dev.sm.system.ledger.Event.Price;
import dev.sm.system.ledger.Event.PriceChange;
import dev.sm.system.ledger.Event.Quote;
import dev.sm.system.ledger.Event.Subscription;
import dev.sm.system.ledger.Event.Write;

import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Checks the broadcasts and caches of {@link Prices}, and the commands of
 * {@link Terminals}. The table says which changes have committed, whatever their
 * transaction managers have reported.
 */
final class BackplaneChecker {

	/**
	 * How long a message or a gap may take without a fault. sm needs five seconds at
	 * most.
	 */
	static final long SETTLE_MILLIS = 15_000;

	private static final long BEHIND_MILLIS = 200;

	private static final long STALE_MILLIS = 2000;

	private static final long SLOW_LOAD_MILLIS = 2000;

	private static final long SLOW_LOAD_KEPT_MILLIS = 1000;

	/** What a busy machine may add to these bounds. */
	private static final long SLACK_MILLIS = 800;

	/**
	 * Within two seconds: the first load, an expiry, a gap, and a join or a sender's
	 * exit.
	 */
	private static final int MAX_LOADS = 4;

	private final List<Event> history;

	private final Set<Long> stored;

	/** The faults that may end a session. */
	private final List<Outage> crashes;

	/** By their amounts, like the completions. */
	private final Map<Long, PriceChange> changes = new HashMap<>();

	private final Map<Long, Completion> completions = new HashMap<>();

	private final List<PriceChange> committed;

	private final List<Violation> violations = new ArrayList<>();

	/**
	 * @param history all events, in the order of their begin
	 * @param stored the amounts in the table of prices
	 */
	BackplaneChecker(List<Event> history, Set<Long> stored) {
		this.history = history;
		this.stored = stored;
		this.crashes = all(Outage.class).filter((outage) -> outage.fault().mayEndSessions()).toList();
		this.committed = all(PriceChange.class).filter((change) -> stored.contains(change.amount())).toList();
		all(PriceChange.class).forEach((change) -> this.changes.put(change.amount(), change));
		all(Completion.class).forEach((completion) -> this.completions.put(completion.amount(), completion));
	}

	static BackplaneChecker of(List<Event> history, JdbcTemplate jdbc) {
		return new BackplaneChecker(history, Set.copyOf(jdbc.queryForList("select amount from price", Long.class)));
	}

	List<Violation> check() {
		all(Announcement.class).forEach(this::checkCommitted);
		all(Subscription.class).map(this::subscriber).forEach((subscriber) -> {
			checkOnceAndInOrder(subscriber);
			checkNoSilentLoss(subscriber);
			subscriber.gaps().stream().filter((gap) -> gap.begin() < subscriber.until()).forEach(this::checkCause);
		});
		all(Quote.class).forEach(this::checkQuote);
		all(Eviction.class).forEach(this::checkWait);
		checkLoads();
		checkCommands();
		return this.violations;
	}

	private Subscriber subscriber(Subscription subscription) {
		long process = subscription.process();
		long lastQuote = all(Quote.class).filter((quote) -> quote.process() == process)
			.mapToLong(Quote::begin)
			.max()
			.orElse(subscription.begin());
		List<Announcement> heard = all(Announcement.class)
			.filter((each) -> each.process() == process && this.changes.containsKey(each.amount()))
			.toList();
		return new Subscriber(process, subscription.begin(), lastQuote, heard,
				all(Gap.class).filter((gap) -> gap.process() == process).toList());
	}

	private void checkCommitted(Announcement announcement) {
		PriceChange change = this.changes.get(announcement.amount());
		if (change == null || !(this.stored.contains(change.amount()) || mayBeLostByDatabase(change))) {
			report(Guarantee.B1, announcement.product(), "its transaction has not committed: " + announcement);
		}
		else if (announcement.begin() < change.begin()) {
			report(Guarantee.B1, announcement.product(), "before its commit: " + announcement);
		}
	}

	private boolean mayBeLostByDatabase(PriceChange change) {
		return this.crashes.stream()
			.anyMatch((outage) -> outage.fault() == Fault.LOSSY_FAILOVER && change.begin() <= outage.end()
					&& end(change) >= outage.begin());
	}

	private void checkOnceAndInOrder(Subscriber subscriber) {
		Set<Long> amounts = new HashSet<>();
		Map<Long, PriceChange> latestBySender = new HashMap<>();
		for (Announcement announcement : subscriber.heard()) {
			PriceChange change = this.changes.get(announcement.amount());
			PriceChange latest = latestBySender.merge(change.process(), change,
					(one, other) -> (one.begin() > other.begin()) ? one : other);
			if (!amounts.add(change.amount())) {
				report(Guarantee.B1, change.product(), "twice: " + announcement);
			}
			else if (precedes(change, latest)) {
				report(Guarantee.B1, change.product(), announcement + " was overtaken by " + latest);
			}
		}
	}

	/**
	 * The gap for a missing message is due with its sender's next message. If none
	 * follows, it is due when all has settled, provided that the subscriber still runs.
	 */
	private void checkNoSilentLoss(Subscriber subscriber) {
		Set<Long> heard = subscriber.heard().stream().map(Announcement::amount).collect(Collectors.toSet());
		for (PriceChange change : this.committed) {
			if (change.begin() <= subscriber.since() || change.begin() > subscriber.until()
					|| heard.contains(change.amount())) {
				continue;
			}
			OptionalLong next = subscriber.heard()
				.stream()
				.filter((later) -> precedes(change, this.changes.get(later.amount())))
				.mapToLong(Announcement::begin)
				.findFirst();
			long due = next.orElse(settled(change));
			if (due < subscriber.until() && subscriber.gaps()
				.stream()
				.noneMatch((gap) -> gap.begin() >= change.begin() && gap.begin() <= due)) {
				report(Guarantee.B1, change.product(), "process %d got neither a gap nor %s, which ended with %s"
					.formatted(subscriber.process(), change, this.completions.get(change.amount())));
			}
		}
	}

	private void checkCause(Gap gap) {
		boolean doubt = this.completions.values()
			.stream()
			.anyMatch((end) -> isInDoubt(end) && Math.abs(gap.begin() - end.begin()) <= SETTLE_MILLIS);
		if (!doubt && !nearCrash(gap.begin(), gap.begin())) {
			report(Guarantee.B2, "", "no fault explains " + gap);
		}
	}

	/** Spring may report a rollback for a commit that has failed, and yet has arrived. */
	private boolean isInDoubt(Completion end) {
		return end.outcome() == Outcome.OUTCOME_UNKNOWN
				|| (end.outcome() == Outcome.DECLINED && this.changes.containsKey(end.amount()));
	}

	/**
	 * Only a value that was loaded before a commit counts against the cache. After a
	 * switchover, a later load may still get the former price from the former primary.
	 */
	private void checkQuote(Quote quote) {
		this.committed.stream()
			.filter((change) -> quote.price().loadBegin() < change.begin() && change.begin() < quote.begin())
			.filter((change) -> change.product().equals(quote.product()) && change.amount() > quote.price().amount())
			.filter((change) -> staleUntil(change, quote) < quote.begin())
			.filter((change) -> !isKeptSlowLoad(change, quote))
			.findFirst()
			.ifPresent((change) -> report(Guarantee.B3, quote.product(), quote + " lacks " + change));
	}

	/** B3 lets a slow load be kept briefly, even if a change has overlapped it. */
	private static boolean isKeptSlowLoad(PriceChange change, Quote quote) {
		Price price = quote.price();
		return price.loadEnd() - price.loadBegin() >= SLOW_LOAD_MILLIS && change.begin() <= price.loadEnd()
				&& quote.begin() <= price.loadEnd() + SLOW_LOAD_KEPT_MILLIS + SLACK_MILLIS;
	}

	private long staleUntil(PriceChange change, Quote quote) {
		Completion end = this.completions.get(change.amount());
		if (end == null || (!end.keptShard() && nearCrash(change.begin(), end.begin()))) {
			return settled(change);
		}
		if (!mayBeBehind(change)) {
			return end.begin();
		}
		// Without a shard, the evicting instance may not have joined yet.
		return end.keptShard() ? Math.max(end.begin(), quote.price().loadEnd()) + STALE_MILLIS + SLACK_MILLIS
				: settled(change);
	}

	/**
	 * Instances are behind while they start, stop or fail. A busy machine can cause that
	 * too, and an eviction or a commit of the sender has then just waited in vain.
	 */
	private boolean mayBeBehind(PriceChange change) {
		long from = change.begin() - STALE_MILLIS;
		long to = end(change);
		boolean fault = all(Outage.class).anyMatch((outage) -> !Fault.SLOWDOWNS.contains(outage.fault())
				&& outage.begin() <= to && from <= outage.recovered());
		Stream<Eviction> commits = this.committed.stream()
			.map((each) -> new Eviction(each.begin(), end(each), each.process()));
		return fault || Stream.concat(all(Eviction.class), commits)
			.anyMatch((each) -> each.process() == change.process() && each.millis() >= BEHIND_MILLIS
					&& each.begin() <= to && from <= each.end());
	}

	/** An eviction that ends with the pause may have run on the frozen instance. */
	private void checkWait(Eviction eviction) {
		boolean besidePause = this.crashes.stream()
			.anyMatch((outage) -> outage.fault().isPause() && outage.begin() <= eviction.begin()
					&& eviction.end() < outage.end() - SLACK_MILLIS);
		if (besidePause && eviction.millis() > BEHIND_MILLIS + SLACK_MILLIS) {
			report(Guarantee.B3, "", "a frozen instance has held up " + eviction);
		}
	}

	private void checkLoads() {
		all(Quote.class).filter((quote) -> quote.product().equals(Prices.UNCHANGED))
			.collect(Collectors.groupingBy(Quote::process, Collectors.mapping(Quote::price, Collectors.toList())))
			.forEach(this::checkLoads);
	}

	/** Loads that overlap count once, because only {@code sync = true} shares them. */
	private void checkLoads(long process, List<Price> prices) {
		List<Price> loads = new ArrayList<>();
		for (Price price : prices) {
			if (loads.isEmpty() || price.loadBegin() >= loads.get(loads.size() - 1).loadEnd()) {
				loads.add(price);
			}
		}
		for (int i = MAX_LOADS; i < loads.size(); i++) {
			if (loads.get(i).loadBegin() - loads.get(i - MAX_LOADS).loadBegin() < STALE_MILLIS) {
				report(Guarantee.B3, Prices.UNCHANGED, "process " + process + " does not cache: " + loads.get(i));
			}
		}
	}

	private void checkCommands() {
		Map<String, List<Write>> writes = all(Write.class).collect(Collectors.groupingBy(Write::id));
		writes.values()
			.stream()
			.filter((same) -> same.size() > 1)
			.forEach((same) -> report(Guarantee.B4, same.get(0).terminal(), "written more than once: " + same));
		all(Command.class).forEach((command) -> checkCommand(command, writes.getOrDefault(command.id(), List.of())));
	}

	private void checkCommand(Command command, List<Write> writes) {
		boolean denied = command.outcome() == Outcome.NOT_EXECUTED && !writes.isEmpty();
		boolean invented = command.outcome() == Outcome.CONFIRMED && writes.stream()
			.noneMatch((write) -> command.answer() == null || command.answer().equals(write.answer()));
		boolean misdirected = writes.stream().anyMatch((write) -> !write.terminal().equals(command.terminal()));
		if (denied || invented || misdirected) {
			report(Guarantee.B4, command.terminal(), command + " had the writes " + writes);
		}
	}

	/** Commits that overlap have no order, even in one process. */
	private boolean precedes(PriceChange first, PriceChange second) {
		return first.process() == second.process() && end(first) < second.begin();
	}

	/** A commit never ends if its process is killed. */
	private long end(PriceChange change) {
		Completion completion = this.completions.get(change.amount());
		return (completion != null) ? completion.begin() : Long.MAX_VALUE;
	}

	/**
	 * Returns the end of the first {@link #SETTLE_MILLIS} without a crash after a change.
	 */
	private long settled(PriceChange change) {
		long time = (this.completions.containsKey(change.amount()) ? end(change) : change.begin()) + SETTLE_MILLIS;
		for (Outage crash : this.crashes) {
			if (crash.begin() <= time) {
				time = Math.max(time, crash.recovered() + SETTLE_MILLIS);
			}
		}
		return time;
	}

	private boolean nearCrash(long from, long to) {
		return this.crashes.stream()
			.anyMatch((crash) -> crash.begin() <= to && from <= crash.recovered() + SETTLE_MILLIS);
	}

	private <E extends Event> Stream<E> all(Class<E> type) {
		return this.history.stream().filter(type::isInstance).map(type::cast);
	}

	private void report(Guarantee guarantee, String key, String detail) {
		this.violations.add(new Violation(guarantee, key, detail));
	}

	/**
	 * What one process has got.
	 *
	 * @param until when it last served a request
	 */
	private record Subscriber(long process, long since, long until, List<Announcement> heard, List<Gap> gaps) {
	}

}
