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
 * State machine that uses the results of probes to determine which other instances are
 * unreachable from this instance. A peer's status changes only after probes have
 * contradicted it for several seconds, because each change may move shards. Peers are
 * identified by their session ids. Not thread-safe.
 */
public final class ReachabilityStateMachine {

	/** The time between two ticks. */
	public static final Duration INTERVAL = Duration.ofSeconds(1);

	/** How long all probes must fail before a peer counts as unreachable. */
	private static final long FAILURE_TIMEOUT_NANOS = Duration.ofSeconds(5).toNanos();

	/**
	 * How long all probes must succeed before an unreachable peer counts as reachable
	 * again. The period doubles each time that the peer becomes unreachable soon after a
	 * recovery, so that a flapping link does not keep moving shards.
	 */
	private static final long INITIAL_RECOVERY_PERIOD_NANOS = Duration.ofSeconds(8).toNanos();

	private static final long MAX_RECOVERY_PERIOD_NANOS = Duration.ofMinutes(2).toNanos();

	/**
	 * If a peer becomes unreachable again within this time after a recovery, its link
	 * counts as flapping.
	 */
	private static final long FLAPPING_WINDOW_NANOS = Duration.ofMinutes(5).toNanos();

	private final Map<String, Link> links = new TreeMap<>();

	private @Nullable String session;

	/**
	 * Returns the peers to probe now, which are all peers without a probe in progress.
	 * The caller must report each result to {@link #probed}, or that peer is never probed
	 * again.
	 * @param session this instance's session id, or {@code null} while this instance is
	 * not registered in the store
	 */
	public List<String> tick(@Nullable String session, Set<String> peers, long nowNanos) {
		if (session == null || !session.equals(this.session)) {
			// Discard all results. Peers reject an instance whose session is not
			// registered, so probes may have failed although the peers were reachable.
			this.links.clear();
		}
		this.session = session;
		this.links.keySet().retainAll(peers);
		List<String> due = new ArrayList<>();
		for (String peer : (session != null) ? peers : Set.<String>of()) {
			Link link = this.links.computeIfAbsent(peer, (added) -> new Link());
			if (link.probeStartedAtNanos == null) {
				link.probeStartedAtNanos = nowNanos;
				due.add(peer);
			}
		}
		return due;
	}

	/**
	 * Records the result of a probe, and changes the peer's status if probes have
	 * contradicted that status for long enough.
	 * @param evacuated whether this instance has given up its shards because most other
	 * instances cannot reach it
	 */
	public void probed(String peer, boolean answered, boolean evacuated, long nowNanos) {
		Link link = this.links.get(peer);
		if (link == null || link.probeStartedAtNanos == null) {
			return;
		}
		// A successful probe confirms the status "reachable", and a failed probe confirms
		// the status "unreachable".
		if (answered != link.unreachable) {
			link.contradictedSinceNanos = null;
		}
		else if (link.contradictedSinceNanos == null) {
			link.contradictedSinceNanos = answered ? nowNanos : link.probeStartedAtNanos;
		}
		link.probeStartedAtNanos = null;
		// An instance that has given up its shards uses half the recovery period. When a
		// partition between two instances heals, that instance must be the first to stop
		// reporting the other as unreachable. Otherwise only its report would remain, and
		// the other instance would give up its shards in turn.
		long neededNanos = !answered ? FAILURE_TIMEOUT_NANOS
				: evacuated ? link.recoveryPeriodNanos / 2 : link.recoveryPeriodNanos;
		// Guarantee R5: a peer whose probes keep failing must be marked as unreachable,
		// or it would keep shards that cannot be called.
		if (link.contradictedSinceNanos != null && nowNanos - link.contradictedSinceNanos >= neededNanos) {
			link.toggleStatus(nowNanos);
		}
	}

	public Set<String> unreachable() {
		Set<String> unreachable = new TreeSet<>(this.links.keySet());
		unreachable.removeIf((peer) -> !Objects.requireNonNull(this.links.get(peer)).unreachable);
		return unreachable;
	}

	/**
	 * Whether a peer has been unreachable for at least the given time, and its latest
	 * probe has also failed.
	 */
	public boolean isUnreachableFor(String peer, Duration time, long nowNanos) {
		Link link = this.links.get(peer);
		return link != null && link.unreachable && link.contradictedSinceNanos == null
				&& nowNanos - Objects.requireNonNull(link.changedAtNanos) >= time.toNanos();
	}

	/** The reachability status of one peer, and the state of its probes. */
	private static final class Link {

		private boolean unreachable;

		/** When the probe in progress started, or {@code null} if there is none. */
		private @Nullable Long probeStartedAtNanos;

		/**
		 * When the current series of probes that contradict {@link #unreachable} began,
		 * or {@code null} if there is no such series.
		 */
		private @Nullable Long contradictedSinceNanos;

		/** When the status last changed, or {@code null} if it has never changed. */
		private @Nullable Long changedAtNanos;

		private long recoveryPeriodNanos = INITIAL_RECOVERY_PERIOD_NANOS;

		void toggleStatus(long nowNanos) {
			this.unreachable = !this.unreachable;
			if (this.unreachable) {
				boolean flapping = this.changedAtNanos != null
						&& nowNanos - this.changedAtNanos < FLAPPING_WINDOW_NANOS;
				this.recoveryPeriodNanos = flapping ? Math.min(2 * this.recoveryPeriodNanos, MAX_RECOVERY_PERIOD_NANOS)
						: INITIAL_RECOVERY_PERIOD_NANOS;
			}
			this.contradictedSinceNanos = null;
			this.changedAtNanos = nowNanos;
		}

	}

}
