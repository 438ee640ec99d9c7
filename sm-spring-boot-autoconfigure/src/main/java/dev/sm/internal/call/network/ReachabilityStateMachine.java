package dev.sm.internal.call.network;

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
 * State machine that concludes from probes which other instances this one cannot reach.
 * It is slow to change its mind, because shards move when it does. Instances are known by
 * their sessions. Not thread-safe.
 */
public final class ReachabilityStateMachine {

	/** The time between two ticks. */
	public static final Duration INTERVAL = Duration.ofSeconds(1);

	/** How long probes must fail. */
	private static final long PATIENCE = Duration.ofSeconds(5).toNanos();

	/** How long probes must succeed afterwards. Each relapse doubles it. */
	private static final long FIRST_PROBATION = Duration.ofSeconds(8).toNanos();

	private static final long LONGEST_PROBATION = Duration.ofMinutes(2).toNanos();

	/** How long after a recovery another failure counts as a relapse. */
	private static final long RELAPSE = Duration.ofMinutes(5).toNanos();

	private final Map<String, Link> links = new TreeMap<>();

	private @Nullable String session;

	/**
	 * Returns the peers to probe now. Report the end of each probe.
	 * @param session that of this instance, or {@code null} if the others cannot know it
	 */
	public List<String> tick(@Nullable String session, Set<String> peers, long now) {
		if (session == null || !session.equals(this.session)) {
			// they refuse an instance without a session, which says nothing about them
			this.links.clear();
		}
		this.session = session;
		this.links.keySet().retainAll(peers);
		List<String> due = new ArrayList<>();
		for (String peer : (session != null) ? peers : Set.<String>of()) {
			Link link = this.links.computeIfAbsent(peer, (added) -> new Link());
			if (link.probedAt == null) {
				link.probedAt = now;
				due.add(peer);
			}
		}
		return due;
	}

	/**
	 * Takes the end of a probe.
	 * @param relieved whether this instance has given up its shards as unreachable
	 */
	public void probed(String peer, boolean answered, boolean relieved, long now) {
		Link link = this.links.get(peer);
		if (link == null || link.probedAt == null) {
			return;
		}
		if (answered != link.unreachable) {
			link.contradictedSince = null;
		}
		else if (link.contradictedSince == null) {
			link.contradictedSince = answered ? now : link.probedAt;
		}
		link.probedAt = null;
		// After a cut between two instances, the relieved one must take back its report
		// first. Otherwise the other would be relieved in its turn.
		long needed = !answered ? PATIENCE : relieved ? link.probation / 2 : link.probation;
		if (link.contradictedSince != null && now - link.contradictedSince >= needed) {
			link.change(now);
		}
	}

	public Set<String> unreachable() {
		Set<String> unreachable = new TreeSet<>(this.links.keySet());
		unreachable.removeIf((peer) -> !Objects.requireNonNull(this.links.get(peer)).unreachable);
		return unreachable;
	}

	/**
	 * Whether a peer has counted as unreachable for a time, and its last probe has
	 * failed.
	 */
	public boolean isUnreachableFor(String peer, Duration time, long now) {
		Link link = this.links.get(peer);
		return link != null && link.unreachable && link.contradictedSince == null
				&& now - Objects.requireNonNull(link.changedAt) >= time.toNanos();
	}

	/** What is known of the way to one peer. */
	private static final class Link {

		private boolean unreachable;

		/** When the probe began that is under way. */
		private @Nullable Long probedAt;

		/** Since when every probe has said the opposite of {@link #unreachable}. */
		private @Nullable Long contradictedSince;

		private @Nullable Long changedAt;

		private long probation = FIRST_PROBATION;

		void change(long now) {
			this.unreachable = !this.unreachable;
			if (this.unreachable) {
				boolean relapse = this.changedAt != null && now - this.changedAt < RELAPSE;
				this.probation = relapse ? Math.min(2 * this.probation, LONGEST_PROBATION) : FIRST_PROBATION;
			}
			this.contradictedSince = null;
			this.changedAt = now;
		}

	}

}
