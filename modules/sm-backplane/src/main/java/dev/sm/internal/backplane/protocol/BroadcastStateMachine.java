package dev.sm.internal.backplane.protocol;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import org.jspecify.annotations.Nullable;

/**
 * One instance's part in the protocol of broadcasts, from its start to its stop. Times
 * are monotonic nanoseconds. Not thread-safe.
 * <p>
 * <b>Order.</b> A sender numbers its messages and keeps them in a log. Each other
 * instance polls it with the last number that it has, so a lost answer is simply fetched
 * again.
 * <p>
 * <b>Gaps.</b> A reader reports a gap if the log has dropped what it lacks, if a sender
 * has left without saying which message was its last, or if its own session has ended.
 * <p>
 * <b>Leases.</b> An answer that leaves nothing to fetch gives the reader a lease. While
 * it has one from every sender, it is <i>current</i>, and may answer from its caches. A
 * sender that evicts waits until each reader has acknowledged, or its lease has expired.
 * See Gray and Cheriton, "Leases: An Efficient Fault-Tolerant Mechanism for Distributed
 * File Cache Consistency", 1989.
 */
public final class BroadcastStateMachine {

	/** How long a sender may hold a poll for which it has no message. */
	public static final long POLL_TIMEOUT = Duration.ofMillis(500).toNanos();

	/** The time within which running instances see a new registration in the store. */
	public static final long JOIN_TIMEOUT = Duration.ofSeconds(5).toNanos();

	/** A time before all others. */
	public static final long NEVER = Long.MIN_VALUE;

	private static final long LEASE = Duration.ofSeconds(2).toNanos();

	/** A reader ends its lease early, in case its clock is slower than the sender's. */
	private static final long LEASE_AT_READER = LEASE - LEASE / 20;

	/**
	 * How long a sender that has left is remembered. It is far longer than a log keeps
	 * messages, so a sender that returns later has none that would be delivered twice.
	 */
	private static final long RETENTION = Duration.ofHours(1).toNanos();

	/** How long a process usually lives on, at most, after its orderly stop. */
	private static final long EXIT_TIMEOUT = Duration.ofSeconds(5).toNanos();

	/** A sender has finished with a topic if it has not used it for this long. */
	private static final long IDLE_TIMEOUT = Duration.ofMinutes(1).toNanos();

	private final BroadcastLog log;

	private final Listener listener;

	private final Map<String, Other> others = new TreeMap<>();

	private String self = "";

	/** The last session that this instance has had; {@code null} until it has joined. */
	private @Nullable String session;

	private long registeredAt;

	/** Whether the gap of a lost session is still to be reported. */
	private boolean sessionGapPending;

	/** Until when the list of instances counts as complete. */
	private long listValidUntil = NEVER;

	/** This instance's last message on each topic, once it has stopped in order. */
	private @Nullable List<Broadcast> end;

	public BroadcastStateMachine(long maxLogBytes, Listener listener) {
		this.log = new BroadcastLog(maxLogBytes);
		this.listener = listener;
	}

	/**
	 * Takes the senders that ran when this instance subscribed, before it had joined. One
	 * of them could otherwise publish and leave meanwhile, and never be noticed.
	 * @param names their names by their ids
	 */
	public void expect(Map<String, String> names, long now) {
		if (!hasJoined()) {
			names.forEach((id, name) -> this.others.putIfAbsent(id, new Other(name, now)));
		}
	}

	/**
	 * Takes the list of instances. It must be called several times a second, and before
	 * each {@link #onPoll}.
	 * @param session this instance's session, if it is valid and registered
	 * @param names the names of the other instances, by their ids
	 */
	public void tick(String self, @Nullable String session, Map<String, String> names, long now) {
		this.self = self;
		this.log.trim(now);
		if (session != null && !session.equals(this.session)) {
			this.sessionGapPending = hasJoined();
			this.session = session;
			this.registeredAt = now;
			this.others.values().forEach((other) -> other.knowsThisInstance = false);
		}
		this.listValidUntil = (session != null) ? now + LEASE_AT_READER : NEVER;
		names.forEach((id, name) -> this.others.computeIfAbsent(id, (same) -> new Other(name, now)));
		this.others.forEach((id, other) -> {
			if (names.containsKey(id)) {
				other.state = State.LISTED;
				other.listedAt = now;
			}
			else if (other.state != State.GONE) {
				onUnlisted(other, now);
			}
			else if (other.end != null && !other.exited && now > other.listedAt + EXIT_TIMEOUT) {
				other.exited = true;
				other.end.stream()
					.filter((last) -> last.publishedAt() > other.listedAt - IDLE_TIMEOUT)
					.forEach((last) -> this.listener.onSenderExit(last.topic()));
			}
		});
		this.others.values()
			.removeIf((other) -> other.state == State.GONE
					&& now - Math.max(other.listedAt, other.caughtUpAt) > RETENTION);
		if (this.sessionGapPending) {
			reportSessionGap(now);
		}
	}

	/**
	 * A lost session is a gap, because a sender may have come and gone while this
	 * instance saw no list. The running senders' messages are fetched first. Listeners
	 * would otherwise reload, and then get messages that are older than what they loaded.
	 */
	private void reportSessionGap(long now) {
		boolean caughtUp = this.others.values()
			.stream()
			.allMatch((other) -> !other.isRunning() || (other.knowsThisInstance && other.leaseFromIt > now));
		if (caughtUp || now > this.registeredAt + JOIN_TIMEOUT) {
			this.sessionGapPending = false;
			this.listener.onGap(null, this.registeredAt, "this instance had lost its session");
		}
	}

	/**
	 * A sender that is no longer listed is not given up at once. It may only have lost
	 * its session and still answer, or a third instance may know that it has stopped in
	 * order.
	 */
	private void onUnlisted(Other other, long now) {
		boolean othersWereAsked = hasJoined() && now > this.registeredAt + JOIN_TIMEOUT
				&& now > other.listedAt + 3 * POLL_TIMEOUT;
		if (other.end != null) {
			other.state = State.GONE;
		}
		else if (othersWereAsked && now > other.leaseFromIt) {
			other.state = State.GONE;
			this.listener.onGap(null, now, "the instance '" + other.name + "' has left without an orderly stop");
		}
		else {
			other.state = State.VANISHED;
		}
	}

	public boolean hasJoined() {
		return this.session != null;
	}

	/** Returns the next request for a sender, or {@code null} if it has gone. */
	public @Nullable Poll nextPoll(String sender, long now) {
		Other other = this.others.get(sender);
		if (other == null || other.state == State.GONE) {
			return null;
		}
		List<String> vanished = new ArrayList<>();
		this.others.forEach((id, each) -> {
			if (each.state == State.VANISHED) {
				vanished.add(id);
			}
		});
		return new Poll(this.self, other.position, other.leaseFromIt < now + 2 * POLL_TIMEOUT, vanished);
	}

	/**
	 * Takes a sender's answer, and passes on what is new in it.
	 * @param polledAt a time before the poll was sent. The lease counts from then, so
	 * that it ends here before it ends at the sender
	 */
	public void onBatch(String sender, Batch batch, long polledAt) {
		Other other = this.others.get(sender);
		if (other == null || other.state == State.GONE) {
			return;
		}
		other.knowsThisInstance |= polledAt >= this.registeredAt;
		reportMissed(other, batch.dropped(), "no longer has the messages");
		for (Broadcast message : batch.messages()) {
			if (message.sequence() > other.position) {
				this.listener.onMessage(message);
			}
		}
		other.position = Math.max(other.position, batch.position());
		if (batch.complete()) {
			other.caughtUpAt = polledAt;
			other.leaseFromIt = polledAt + LEASE_AT_READER;
		}
		batch.ends().forEach((id, end) -> {
			Other ended = this.others.get(id);
			if (ended != null && ended.end == null) {
				ended.end = end;
				reportMissed(ended, end, "has stopped before this one had read the messages");
			}
		});
	}

	private void reportMissed(Other sender, List<Broadcast> messages, String reason) {
		for (Broadcast message : messages) {
			if (message.sequence() > sender.position) {
				this.listener.onGap(message.topic(), message.publishedAt(),
						"the instance '" + sender.name + "' " + reason);
			}
		}
	}

	/** Returns the time until which this instance may answer from its caches. */
	public long currentUntil() {
		long until = (this.end == null && !this.sessionGapPending) ? this.listValidUntil : NEVER;
		for (Other other : this.others.values()) {
			if (other.isRunning()) {
				until = Math.min(until, other.leaseFromIt);
			}
		}
		return until;
	}

	/**
	 * Returns the senders from which this instance has no lease.
	 * @return by their names, how long ago this instance last had all their messages
	 */
	public Map<String, Duration> behind(long now) {
		Map<String, Duration> behind = new TreeMap<>();
		for (Other other : this.others.values()) {
			if (other.isRunning() && other.leaseFromIt < now) {
				behind.put(other.name, Duration.ofNanos(now - other.caughtUpAt));
			}
		}
		return behind;
	}

	public Broadcast publish(String topic, byte[] body, long now) {
		return this.log.append(topic, body, now);
	}

	/** Takes a reader's acknowledgement, as soon as its poll has arrived. */
	public void onPoll(Poll poll, long now) {
		Other reader = this.others.computeIfAbsent(poll.reader(), (id) -> new Other(id, now));
		reader.acknowledged = Math.max(reader.acknowledged, poll.position());
		reader.leaseToIt = now + LEASE;
	}

	/** Whether a poll is to be answered before its {@link #POLL_TIMEOUT}. */
	public boolean hasAnswer(Poll poll) {
		return poll.urgent() || poll.position() < this.log.lastSequence();
	}

	public Batch answer(Poll poll) {
		Map<String, List<Broadcast>> ends = new HashMap<>();
		for (String id : poll.vanished()) {
			Other other = this.others.get(id);
			if (other != null && other.end != null) {
				ends.put(id, other.end);
			}
		}
		if (this.end != null) {
			ends.put(this.self, this.end);
		}
		return this.log.readAfter(poll.position(), ends);
	}

	/**
	 * Whether each other instance has got a message, or cannot be current without it.
	 * This becomes true after a {@link #JOIN_TIMEOUT} at the latest, if this instance has
	 * joined.
	 */
	public boolean isDelivered(Broadcast message, long now) {
		for (Other reader : this.others.values()) {
			// A lease that was granted after the message has come with the message.
			boolean leased = now < Math.min(reader.leaseToIt, message.publishedAt() + LEASE);
			// An instance that has not seen this one yet is current without its lease.
			boolean unaware = reader.state == State.LISTED && !reader.knowsThisInstance
					&& now < this.registeredAt + JOIN_TIMEOUT;
			if (reader.end == null && reader.acknowledged < message.sequence() && (leased || unaware)) {
				return false;
			}
		}
		return hasJoined();
	}

	/** Tells the readers that no message will follow, so that the stop causes no gap. */
	public void end() {
		this.end = this.log.end();
	}

	/** Whether each running instance has all of the log, including its end, if any. */
	public boolean isDrained() {
		return this.others.values()
			.stream()
			.noneMatch((reader) -> reader.isRunning() && reader.acknowledged < this.log.lastSequence());
	}

	/** Whether this instance knows of no other one that is running. */
	public boolean isAlone() {
		return this.others.values().stream().noneMatch(Other::isRunning);
	}

	/** Gets what the other instances have published. It must not call the machine. */
	public interface Listener {

		void onMessage(Broadcast message);

		/**
		 * Reports messages that this instance may never get.
		 * @param topic {@code null} for all
		 * @param until the time of the last of them. Who has subscribed later has missed
		 * nothing
		 */
		void onGap(@Nullable String topic, long until, String reason);

		/**
		 * Is called some seconds after a sender's orderly stop, for each topic that it
		 * was still using. Threads that nobody has stopped may have worked on until then.
		 */
		default void onSenderExit(String topic) {
		}

	}

	private enum State {

		/** The store has its registration. */
		LISTED,

		/** Its registration has gone, and it is not known yet whether that is a gap. */
		VANISHED,

		/** It has stopped in order, or its gap has been reported. */
		GONE

	}

	/** Another instance, both as a sender and as a reader. */
	private static final class Other {

		private final String name;

		private State state = State.LISTED;

		private long listedAt;

		/** The last of its messages that this instance has got. */
		private long position;

		/** The last of this instance's messages that it has got. */
		private long acknowledged;

		private long caughtUpAt;

		/** When the lease ends that it has granted to this instance. */
		private long leaseFromIt = NEVER;

		/** When the lease ends that this instance has granted to it. */
		private long leaseToIt = NEVER;

		/**
		 * Whether it has answered a poll from this instance's present session. A port
		 * accepts only the instances on its list.
		 */
		private boolean knowsThisInstance;

		/** Its last message on each topic, once it is known to have stopped in order. */
		private @Nullable List<Broadcast> end;

		/** Whether its process counts as ended, after an orderly stop. */
		private boolean exited;

		Other(String name, long now) {
			this.name = name;
			this.listedAt = now;
			this.caughtUpAt = now;
		}

		boolean isRunning() {
			return this.state != State.GONE && this.end == null;
		}

	}

}
