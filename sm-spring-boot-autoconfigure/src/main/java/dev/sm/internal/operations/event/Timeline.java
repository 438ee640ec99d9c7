package dev.sm.internal.operations.event;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;

import dev.sm.cache.MigrationPhase;
import dev.sm.event.MigrationEvent;
import dev.sm.event.NodeEvent;
import dev.sm.event.OperatorAction;
import dev.sm.event.SmEvent;
import dev.sm.manager.ServiceDescription;
import org.jspecify.annotations.Nullable;

import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;

/**
 * Timeline of the latest {@value #MAX} causes of changes in all services, pools and
 * requests of operators. Thread-safe.
 */
public class Timeline implements ApplicationListener<PayloadApplicationEvent<?>> {

	/** The maximum number of entries. */
	static final int MAX = 200;

	/**
	 * The time within which a change counts as the result of an operator's request: 5 s.
	 */
	private static final long TOGETHER = 5000;

	private final LongSupplier clock;

	private final Deque<Cause> causes = new ArrayDeque<>();

	private final Map<String, ServiceTimeline> services = new TreeMap<>();

	private final Map<String, Cause> running = new TreeMap<>();

	private final List<Cause> unlogged = new ArrayList<>();

	private @Nullable OperatorAction asked;

	private long askedAt;

	private long count;

	/**
	 * Creates an empty timeline.
	 * @param clock supplies the time in milliseconds since 1970
	 */
	public Timeline(LongSupplier clock) {
		this.clock = clock;
	}

	@Override
	public void onApplicationEvent(PayloadApplicationEvent<?> event) {
		if (event.getPayload() instanceof OperatorAction action) {
			asked(action);
		}
		else if (event.getPayload() instanceof NodeEvent change) {
			node(change);
		}
		else if (event.getPayload() instanceof MigrationEvent step) {
			migration(step);
		}
	}

	/**
	 * Processes the state of a service.
	 * @return how long each shard had no owner that has changed owners, in milliseconds
	 */
	synchronized List<Long> observe(List<SmEvent> events, ServiceChanges changes, ServiceDescription now) {
		String name = now.service();
		ServiceTimeline service = this.services.computeIfAbsent(name,
				(any) -> new ServiceTimeline((kind, subject) -> open(kind, name, subject)));
		service.observe(events, changes, now, this.clock.getAsLong());
		return service.takeGaps();
	}

	private Cause open(Cause.Kind kind, String service, String subject) {
		long now = this.clock.getAsLong();
		Cause cause = new Cause(++this.count, kind, service, subject, now);
		OperatorAction action = this.asked;
		if (action != null && now - this.askedAt < TOGETHER && action.details().containsValue(subject)) {
			cause.askedBy(action.who());
		}
		this.causes.addLast(cause);
		this.unlogged.add(cause);
		if (this.causes.size() > MAX) {
			this.causes.removeFirst();
		}
		return cause;
	}

	/** Adds the request of an operator. */
	public synchronized void asked(OperatorAction action) {
		if (action.outcome() != OperatorAction.Outcome.DONE) {
			return;
		}
		this.asked = action;
		this.askedAt = this.clock.getAsLong();
		String subject = action.details().getOrDefault("participant", action.details().getOrDefault("pool", ""));
		Iterator<Cause> latest = this.causes.descendingIterator();
		while (latest.hasNext()) {
			Cause cause = latest.next();
			if (this.askedAt - cause.at > TOGETHER) {
				break;
			}
			if (!subject.isEmpty() && cause.subject.equals(subject)) {
				cause.askedBy(action.who());
				return;
			}
		}
		if (!action.action().equals("drain") && !action.action().equals("begin")) {
			open(Cause.Kind.OPERATOR, action.details().getOrDefault("service", ""), title(action)).askedBy(action.who())
				.end(this.askedAt);
		}
	}

	private static String title(OperatorAction action) {
		Map<String, String> details = action.details();
		String shard = details.containsKey("shard") ? " shard " + details.get("shard") : "";
		String participant = details.containsKey("participant")
				? (shard.isEmpty() ? " " : " to ") + details.get("participant") : "";
		String pool = details.containsKey("pool") ? " migration of pool " + details.get("pool") : "";
		String verb = action.action();
		return Character.toUpperCase(verb.charAt(0)) + verb.substring(1) + shard + participant + pool;
	}

	/** Processes a change of a cache node. */
	public synchronized void node(NodeEvent event) {
		String key = event.pool() + "/" + event.node();
		if (event.kind() == NodeEvent.Kind.OPENED) {
			this.running.computeIfAbsent(key, (any) -> open(Cause.Kind.NODE_DOWN, "", event.node()))
				.because("Keys of pool " + event.pool() + " on this node cannot be read");
		}
		else {
			end(key);
		}
	}

	/** Processes the step of a migration. */
	public synchronized void migration(MigrationEvent event) {
		String key = "migration/" + event.pool();
		if (event.step() == MigrationPhase.STABLE) {
			end(key);
		}
		else {
			this.running.computeIfAbsent(key,
					(any) -> open(Cause.Kind.MIGRATION, "", "Keys of pool " + event.pool() + " move"));
		}
	}

	/** Processes the state of this instance's session. */
	public synchronized void session(boolean valid, String reason) {
		if (valid) {
			end("session");
		}
		else if (this.count > 0) {
			this.running.computeIfAbsent("session", (any) -> open(Cause.Kind.STORE_AWAY, "", "")).because(reason);
		}
	}

	private void end(String key) {
		Cause cause = this.running.remove(key);
		if (cause != null) {
			cause.end(this.clock.getAsLong());
		}
	}

	/**
	 * Ends finished entries.
	 * @return the entries to log now: those that have ended, and shards that are not
	 * served
	 */
	synchronized List<TimelineEntry> settle() {
		long now = this.clock.getAsLong();
		this.services.forEach((name, service) -> service.settle(name, now));
		List<TimelineEntry> news = new ArrayList<>();
		this.unlogged.removeIf((cause) -> {
			if (cause.isOver() || cause.isLoggedAtOnce()) {
				news.add(cause.entry());
			}
			return cause.isOver();
		});
		return news;
	}

	/** Whether an entry is in progress that ends after some time. */
	synchronized boolean isBusy() {
		return this.services.values().stream().anyMatch(ServiceTimeline::isBusy);
	}

	/** Returns the latest entries. */
	public synchronized List<TimelineEntry> entries() {
		return Digest.of(this.causes).stream().map(Cause::entry).toList();
	}

	/**
	 * Returns one entry with the shards that moved.
	 * @return the entry, or {@code null} if it was removed
	 */
	public synchronized TimelineEntry.@Nullable Details details(long number) {
		for (Cause cause : Digest.of(this.causes)) {
			if (cause.number == number) {
				return new TimelineEntry.Details(cause.entry(), cause.moves());
			}
		}
		return null;
	}

	/**
	 * Returns when a shard got its owner.
	 * @return the time in milliseconds since 1970, or {@code null} if it had its owner
	 * when this instance first saw it
	 */
	public synchronized @Nullable Long since(String service, String shard) {
		ServiceTimeline timeline = this.services.get(service);
		return (timeline != null) ? timeline.since(shard) : null;
	}

	/**
	 * Returns the number of handoffs, and the longest time that a shard had no owner
	 * since the last call.
	 * @return the count since the start, and the time in milliseconds
	 */
	public synchronized Handoffs handoffs() {
		long now = this.clock.getAsLong();
		return new Handoffs(this.services.values().stream().mapToLong(ServiceTimeline::handoffs).sum(),
				this.services.values().stream().mapToLong((service) -> service.takeLongestGap(now)).max().orElse(0));
	}

	/**
	 * Number of handoffs, with the longest gap.
	 *
	 * @param longestGap the longest time that a shard had no owner, in milliseconds
	 */
	public record Handoffs(long count, long longestGap) {
	}

}
