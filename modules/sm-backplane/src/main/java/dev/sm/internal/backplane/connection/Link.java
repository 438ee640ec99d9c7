package dev.sm.internal.backplane.connection;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

import dev.sm.internal.jdbc.Batches;
import dev.sm.internal.peer.Instance;

/**
 * What this instance knows of another one's connections, and has yet to tell it. One
 * envelope is under way at a time, which keeps commands in order and lets a frozen
 * instance block only one thread. Locations and results are sent until they have arrived.
 * A command is sent again only if it has provably not arrived.
 */
final class Link implements Holder {

	private static final int MAX_BACKLOG = 8 * ClientCommand.MAX_BACKLOG;

	/** Beyond this many changes for keys that have left, a reset takes less memory. */
	private static final int MAX_SURPLUS_CHANGES = 100_000;

	/** The bytes that a location takes in an envelope besides its key. */
	private static final int LOCATION_OVERHEAD = 18;

	final ClockOffset clock = new ClockOffset();

	private final LocalConnections local;

	private final Consumer<Link> sender;

	/** The connections of the other instance. */
	private final Map<String, Location> locations = new HashMap<>();

	private final NavigableMap<Long, Attempt> attempts = new TreeMap<>();

	private final NavigableMap<Long, Result> results = new TreeMap<>();

	/** The keys whose connection at this instance the other one has yet to learn. */
	private Set<String> changed = new HashSet<>();

	private Instance instance;

	private State state = State.PAUSED;

	/** The size of the queued attempts. */
	private long backlog;

	private boolean resetDue = true;

	/** Whether to send an envelope even if it has only the numbers of syncs. */
	private boolean syncDue = true;

	private long lastSequence;

	/** The last sync that the other instance has requested. */
	private long syncRequest;

	/** The last sync that the other instance has answered. */
	private long syncAnswer;

	/**
	 * @param sender starts a thread that sends for as long as
	 * {@link #keepSendingOrBecomeIdle()} says
	 */
	Link(Instance instance, LocalConnections local, Consumer<Link> sender) {
		this.instance = instance;
		this.local = local;
		this.sender = sender;
	}

	Instance instance() {
		return this.instance;
	}

	void setInstance(Instance instance) {
		this.instance = instance;
	}

	Set<String> keys() {
		return this.locations.keySet();
	}

	@Override
	public Location locate(String key) {
		return this.locations.getOrDefault(key, Location.NONE);
	}

	@Override
	public void submit(Attempt attempt, Consumer<Result> caller) {
		if (this.backlog + attempt.command().size() > MAX_BACKLOG) {
			caller.accept(attempt.result(Result.Status.REFUSED, "too many commands wait for " + this));
			return;
		}
		enqueue(attempt);
		wake();
	}

	private void enqueue(Attempt attempt) {
		this.attempts.put(attempt.number(), attempt);
		this.backlog += attempt.command().size();
	}

	/** Takes back the unsent attempts whose deadline is no later than a time. */
	List<Attempt> withdraw(long cutoffNanos) {
		List<Attempt> found = this.attempts.values()
			.stream()
			.filter((each) -> each.command().deadlineNanos() <= cutoffNanos)
			.toList();
		found.forEach(this::dequeue);
		return found;
	}

	private void dequeue(Attempt attempt) {
		this.attempts.remove(attempt.number());
		this.backlog -= attempt.command().size();
	}

	void report(Result result) {
		this.results.put(result.attempt(), result);
		wake();
	}

	boolean owesResults() {
		return !this.results.isEmpty();
	}

	void announce(String key) {
		this.changed.add(key);
		if (this.changed.size() > this.local.keys().size() + MAX_SURPLUS_CHANGES) {
			this.changed = new HashSet<>();
			this.resetDue = true;
		}
		wake();
	}

	void sync() {
		this.syncDue = true;
		wake();
	}

	long syncAnswer() {
		return this.syncAnswer;
	}

	/** Drops the results that nobody waits for, and sends again after a failure. */
	void tick(long nowNanos) {
		this.results.values().removeIf((result) -> result.deadlineNanos() < nowNanos);
		if (this.state == State.PAUSED) {
			this.state = State.IDLE;
			wake();
		}
	}

	private void wake() {
		if (this.state == State.IDLE) {
			this.sender.accept(this);
			this.state = State.SENDING;
		}
	}

	/** Whether the sending thread has more to do. If not, it must end. */
	boolean keepSendingOrBecomeIdle() {
		if (!this.resetDue && !this.syncDue && this.changed.isEmpty() && this.attempts.isEmpty()
				&& this.results.isEmpty()) {
			this.state = State.IDLE;
		}
		return this.state == State.SENDING;
	}

	/** Notes that the sending thread has ended after a failure. */
	void pause() {
		this.state = State.PAUSED;
	}

	/** Returns what to send next. It is empty while the other's clock is not known. */
	Envelope takeNextEnvelope(String self, long sequence, long sync, long nowNanos) {
		if (this.resetDue || !this.clock.isKnown(nowNanos)) {
			return new Envelope(self, sequence, this.resetDue, 0, 0, Map.of(), List.of(), List.of());
		}
		Map<String, Location> changes = new HashMap<>();
		firstOf(this.changed, (key) -> key.length() + LOCATION_OVERHEAD)
			.forEach((key) -> changes.put(key, this.local.locate(key)));
		if (changes.size() < this.changed.size()) {
			// Everything else waits, because it relies on the locations being complete.
			this.changed.removeAll(changes.keySet());
			return new Envelope(self, sequence, false, sync, 0, changes, List.of(), List.of());
		}
		this.changed = new HashSet<>();
		this.syncDue = false;
		List<Attempt> attempts = firstOf(this.attempts.values(), (each) -> each.command().size());
		attempts.forEach(this::dequeue);
		return new Envelope(self, sequence, false, sync, this.syncRequest, changes, attempts,
				firstOf(this.results.values(), (each) -> each.text().length()));
	}

	/** Limits an envelope, because both instances hold several copies of it. */
	private static <T> List<T> firstOf(Collection<T> queue, ToLongFunction<T> sizeOf) {
		return Batches.first(List.copyOf(queue), Integer.MAX_VALUE, ClientCommand.MAX_TEXT_LENGTH, sizeOf);
	}

	void onDelivered(Envelope sent) {
		sent.results().forEach((result) -> this.results.remove(result.attempt()));
		if (sent.reset()) {
			this.resetDue = false;
			announceAll();
		}
	}

	/** Takes back an envelope that the other instance has not looked into. */
	void onRefused(Envelope sent) {
		sent.attempts().forEach(this::enqueue);
		onReplyLost(sent);
	}

	void onReplyLost(Envelope sent) {
		this.changed.addAll(sent.locations().keySet());
		this.syncDue = true;
	}

	private void announceAll() {
		this.changed.addAll(this.local.keys());
		sync();
	}

	/**
	 * Takes the locations and syncs of the other instance's envelope.
	 * @return {@code false} if it must be ignored, because a later one has overtaken it
	 */
	boolean receive(Envelope envelope) {
		if (envelope.sequence() <= this.lastSequence) {
			return false;
		}
		this.lastSequence = envelope.sequence();
		if (envelope.reset()) {
			this.locations.clear();
			this.syncAnswer = 0;
			announceAll();
		}
		envelope.locations()
			.forEach(
					(key, location) -> this.locations.compute(key, (same, old) -> location.exists() ? location : null));
		this.syncAnswer = Math.max(this.syncAnswer, envelope.syncAnswer());
		if (envelope.syncRequest() > this.syncRequest) {
			this.syncRequest = envelope.syncRequest();
			sync();
		}
		return true;
	}

	@Override
	public String toString() {
		return "the instance '" + this.instance.name() + "'";
	}

	private enum State {

		IDLE, SENDING,

		/** Nothing is sent before the next tick. */
		PAUSED

	}

}
