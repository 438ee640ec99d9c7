package dev.sm.internal.operations.event;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;

import dev.sm.event.MigrationEvent;
import dev.sm.event.MigrationPhase;
import dev.sm.event.NodeEvent;
import dev.sm.event.OperatorAction;
import dev.sm.event.SmEvent;
import dev.sm.internal.operations.event.TimelineEntry.Kind;
import dev.sm.manager.ServiceDescription;
import org.jspecify.annotations.Nullable;

import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.util.StringUtils;

/**
 * The latest {@value #MAX_ENTRIES} things that this instance has seen happen to services
 * and pools, and the requests of operators. Each entry states a fact; none is linked to
 * another. Thread-safe.
 */
public class Timeline implements ApplicationListener<PayloadApplicationEvent<?>> {

	static final int MAX_ENTRIES = 200;

	private final LongSupplier clockEpochMillis;

	private final Deque<Activity> activities = new ArrayDeque<>();

	private final Map<String, ServiceTimeline> services = new TreeMap<>();

	/** The outages and migrations in progress. */
	private final Map<List<?>, Activity> running = new HashMap<>();

	/** The processes that have ended lately, by their sessions. */
	private final Map<String, Crash> crashes = new HashMap<>();

	private final long sessionTtlMillis;

	private long count;

	/**
	 * @param clockEpochMillis supplies the time in milliseconds since 1970
	 */
	public Timeline(LongSupplier clockEpochMillis, Duration sessionTtl) {
		this.clockEpochMillis = clockEpochMillis;
		this.sessionTtlMillis = sessionTtl.toMillis();
	}

	/**
	 * Takes the participants whose processes have ended lately.
	 * @param delay how long it takes to notice such an end
	 */
	public synchronized void crashed(Map<String, String> bySession, Duration delay) {
		long endedAtEpochMillis = this.clockEpochMillis.getAsLong() - delay.toMillis();
		this.crashes.keySet().retainAll(bySession.keySet());
		bySession.forEach((session, id) -> this.crashes.putIfAbsent(session, new Crash(id, endedAtEpochMillis)));
	}

	/**
	 * Returns the last sign of life of a participant whose session was lost at a time:
	 * the end of its process if that was noticed, and else its last renewal.
	 */
	private long lastAliveEpochMillis(String participant, long lostAtEpochMillis) {
		return this.crashes.values()
			.stream()
			.filter((crash) -> crash.participant().equals(participant))
			.mapToLong((crash) -> Math.min(crash.endedAtEpochMillis(), lostAtEpochMillis))
			.reduce(lostAtEpochMillis - this.sessionTtlMillis, Math::max);
	}

	@Override
	public void onApplicationEvent(PayloadApplicationEvent<?> event) {
		if (event.getPayload() instanceof OperatorAction action) {
			recordOperatorAction(action);
		}
		else if (event.getPayload() instanceof NodeEvent change) {
			recordNodeEvent(change);
		}
		else if (event.getPayload() instanceof MigrationEvent step) {
			recordMigrationEvent(step);
		}
	}

	/** Returns how long each shard that has changed owners had none, in milliseconds. */
	synchronized List<Long> observe(List<SmEvent> events, ServiceChanges changes, ServiceDescription description) {
		return this.services
			.computeIfAbsent(description.service(),
					(name) -> new ServiceTimeline(name, (kind, subject) -> open(kind, name, subject),
							this::lastAliveEpochMillis))
			.observe(events, changes, description, this.clockEpochMillis.getAsLong());
	}

	private Activity open(Kind kind, String service, String subject) {
		this.count++;
		Activity activity = new Activity(this.count, kind, service, subject, this.clockEpochMillis.getAsLong());
		this.activities.addLast(activity);
		if (this.activities.size() > MAX_ENTRIES) {
			this.activities.removeFirst();
		}
		return activity;
	}

	synchronized void recordOperatorAction(OperatorAction action) {
		if (action.outcome() != OperatorAction.Outcome.DONE) {
			return;
		}
		Activity request = open(Kind.OPERATOR, action.details().getOrDefault("service", ""), "");
		request.who = action.who();
		request.describe(title(action), "").end(request.atEpochMillis);
	}

	/** Puts an action into words, such as "Move shard 7 to instance-2". */
	private static String title(OperatorAction action) {
		Map<String, String> details = action.details();
		StringBuilder title = new StringBuilder(StringUtils.capitalize(action.action()));
		if (details.containsKey("job")) {
			title.append(" job ").append(details.get("job"));
		}
		if (details.containsKey("shard")) {
			title.append(details.containsKey("job") ? " for shard " : " shard ").append(details.get("shard"));
		}
		if (details.containsKey("participant")) {
			title.append(details.containsKey("shard") ? " to " : " ").append(details.get("participant"));
		}
		if (details.containsKey("pool")) {
			title.append(" migration of pool ").append(details.get("pool"));
		}
		boolean ofOneKey = details.containsKey("keyHash");
		if (details.containsKey("inbox")) {
			String messages = details.containsKey("id") ? " a message" : " messages";
			title.append(ofOneKey ? " a timer" : messages).append(" of inbox ").append(details.get("inbox"));
		}
		if (details.containsKey("state")) {
			title.append(ofOneKey ? " a value of state " : " state ").append(details.get("state"));
		}
		return title.toString();
	}

	synchronized void recordNodeEvent(NodeEvent event) {
		List<?> key = List.of(Kind.NODE_DOWN, event.pool(), event.node());
		if (event.kind() == NodeEvent.Kind.OPENED) {
			this.running.computeIfAbsent(key, (any) -> open(Kind.NODE_DOWN, "", event.node()))
				.describe("Node " + event.node() + " does not respond",
						"Keys of pool " + event.pool() + " on this node cannot be read");
		}
		else {
			end(key);
		}
	}

	private synchronized void recordMigrationEvent(MigrationEvent event) {
		List<?> key = List.of(Kind.MIGRATION, event.pool());
		if (event.step() == MigrationPhase.STABLE) {
			end(key);
		}
		else {
			this.running.computeIfAbsent(key, (any) -> open(Kind.MIGRATION, "", event.pool()))
				.describe("Migration of pool " + event.pool(), "");
		}
	}

	/** Notes the state of this instance's session. */
	public synchronized void recordSessionState(boolean valid, String reason) {
		List<?> key = List.of(Kind.STORE_DOWN);
		if (valid) {
			end(key);
		}
		// An instance that has seen nothing yet is still waiting for its first session.
		else if (this.count > 0) {
			this.running.computeIfAbsent(key, (any) -> open(Kind.STORE_DOWN, "", ""))
				.describe("Coordination store does not respond", reason);
		}
	}

	private void end(List<?> key) {
		Activity activity = this.running.remove(key);
		if (activity != null) {
			long nowEpochMillis = this.clockEpochMillis.getAsLong();
			activity.end(nowEpochMillis, (activity.kind == Kind.MIGRATION) ? ""
					: "It responded again after " + Activity.duration(nowEpochMillis - activity.atEpochMillis));
		}
	}

	/** Ends the entries of services that time has ended, and returns those to log. */
	synchronized List<TimelineEntry> settle() {
		long nowEpochMillis = this.clockEpochMillis.getAsLong();
		List<TimelineEntry> unlogged = new ArrayList<>();
		this.services.values().forEach((service) -> unlogged.addAll(service.settle(nowEpochMillis)));
		return unlogged;
	}

	/** Whether a later {@link #settle()} may have something to do. */
	synchronized boolean isBusy() {
		return this.services.values().stream().anyMatch(ServiceTimeline::isBusy);
	}

	/** Returns the entries, the oldest first. */
	public synchronized List<TimelineEntry> entries() {
		return this.activities.stream().map(Activity::entry).toList();
	}

	/** Returns an entry with its first moves, or {@code null} if it is too old. */
	public synchronized TimelineEntry.@Nullable Details details(long number) {
		for (Activity activity : this.activities) {
			if (activity.number == number) {
				return new TimelineEntry.Details(activity.entry(), List.copyOf(activity.moves.values()));
			}
		}
		return null;
	}

	/**
	 * Returns when a shard got its owner, in milliseconds since 1970, or {@code null} if
	 * it had its owner when this instance first saw it.
	 */
	public synchronized @Nullable Long ownedSinceEpochMillis(String service, String shard) {
		ServiceTimeline timeline = this.services.get(service);
		return (timeline != null) ? timeline.ownedSinceEpochMillis(shard) : null;
	}

	public synchronized Handoffs takeHandoffs() {
		long nowEpochMillis = this.clockEpochMillis.getAsLong();
		// without a session, this instance serves no shard and sees no other serve one
		Activity outage = this.running.get(List.of(Kind.STORE_DOWN));
		return new Handoffs(this.services.values().stream().mapToLong(ServiceTimeline::handoffs).sum(),
				this.services.values()
					.stream()
					.mapToLong((service) -> service.takeLongestGapMillis(nowEpochMillis))
					.reduce((outage != null) ? nowEpochMillis - outage.atEpochMillis : 0, Math::max));
	}

	/**
	 * Figures of all services together.
	 *
	 * @param count the handoffs since the start
	 * @param longestGapMillis the longest time that a shard had no owner since the last
	 * call of {@link #takeHandoffs()}, in milliseconds
	 */
	public record Handoffs(long count, long longestGapMillis) {

	}

	private record Crash(String participant, long endedAtEpochMillis) {
	}

}
