package dev.sm.internal.peer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

import org.jspecify.annotations.Nullable;

/**
 * State machine that concludes from probes which other instances this one cannot reach. A
 * verdict changes only after probes have contradicted it for several seconds, because
 * each change may move shards. Peers are identified by their session ids. Not
 * thread-safe.
 */
public final class ReachabilityStateMachine {

	/** The time between two ticks. */
	public static final Duration INTERVAL = Duration.ofSeconds(1);

	/** How long all probes of a peer must fail before it counts as unreachable. */
	private static final long FAILURE_TIMEOUT = Duration.ofSeconds(5).toNanos();

	/**
	 * How long all probes of an unreachable peer must succeed before it counts as
	 * reachable again. Each relapse doubles this probation, to damp a flapping link.
	 */
	private static final long FIRST_PROBATION = Duration.ofSeconds(8).toNanos();

	private static final long LONGEST_PROBATION = Duration.ofMinutes(2).toNanos();

	/** How long after a recovery another failure counts as a relapse. */
	private static final long RELAPSE_WINDOW = Duration.ofMinutes(5).toNanos();

	private final Map<String, Link> links = new TreeMap<>();

	private @Nullable String session;

	/**
	 * Returns the peers to probe now: those without a probe under way. The caller must
	 * report each result to {@link #probed}, or that peer is never probed again.
	 * @param session this instance's session id, or {@code null} while it is not
	 * registered with the others
	 */
	public List<String> tick(@Nullable String session, Set<String> peers, long now) {
		if (session == null || !session.equals(this.session)) {
			// Forget all results. Peers refuse an instance whose session is not
			// registered, so its failed probes say nothing about them.
			this.links.clear();
		}
		this.session = session;
		this.links.keySet().retainAll(peers);
		List<String> due = new ArrayList<>();
		for (String peer : (session != null) ? peers : Set.<String>of()) {
			Link link = this.links.computeIfAbsent(peer, (added) -> new Link());
			if (link.probeStartedAt == null) {
				link.probeStartedAt = now;
				due.add(peer);
			}
		}
		return due;
	}

	/**
	 * Records the result of a probe, and changes the verdict on the peer if probes have
	 * contradicted it for long enough.
	 * @param evacuated whether this instance has given up its shards, because most others
	 * cannot reach it
	 */
	public void probed(String peer, boolean answered, boolean evacuated, long now) {
		Link link = this.links.get(peer);
		if (link == null || link.probeStartedAt == null) {
			return;
		}
		// an answer agrees with "reachable", and a failure with "unreachable"
		if (answered != link.unreachable) {
			link.contradictedSince = null;
		}
		else if (link.contradictedSince == null) {
			link.contradictedSince = answered ? now : link.probeStartedAt;
		}
		link.probeStartedAt = null;
		// An evacuated instance halves the probation. When a partition between two
		// instances heals, it must withdraw its report first. Otherwise only that report
		// would be left, and the other instance would be evacuated in turn.
		long needed = !answered ? FAILURE_TIMEOUT : evacuated ? link.probation / 2 : link.probation;
		if (link.contradictedSince != null && now - link.contradictedSince >= needed) {
			link.flipVerdict(now);
		}
	}

	public Set<String> unreachable() {
		Set<String> unreachable = new TreeSet<>(this.links.keySet());
		unreachable.removeIf((peer) -> !Objects.requireNonNull(this.links.get(peer)).unreachable);
		return unreachable;
	}

	/**
	 * Whether a peer has counted as unreachable for at least the given time, and its last
	 * probe has failed too.
	 */
	public boolean isUnreachableFor(String peer, Duration time, long now) {
		Link link = this.links.get(peer);
		return link != null && link.unreachable && link.contradictedSince == null
				&& now - Objects.requireNonNull(link.changedAt) >= time.toNanos();
	}

	/** The verdict on one peer, and the state of its probes. */
	private static final class Link {

		private boolean unreachable;

		/** When the running probe began; {@code null} if none is running. */
		private @Nullable Long probeStartedAt;

		/** Since when every probe has said the opposite of {@link #unreachable}. */
		private @Nullable Long contradictedSince;

		/** When the verdict last changed; {@code null} if it never has. */
		private @Nullable Long changedAt;

		private long probation = FIRST_PROBATION;

		void flipVerdict(long now) {
			this.unreachable = !this.unreachable;
			if (this.unreachable) {
				boolean relapse = this.changedAt != null && now - this.changedAt < RELAPSE_WINDOW;
				this.probation = relapse ? Math.min(2 * this.probation, LONGEST_PROBATION) : FIRST_PROBATION;
			}
			this.contradictedSince = null;
			this.changedAt = now;
		}

	}

}
