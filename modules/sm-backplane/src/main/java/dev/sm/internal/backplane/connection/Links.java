package dev.sm.internal.backplane.connection;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

import dev.sm.internal.peer.Instance;
import dev.sm.internal.peer.Instances;
import org.jspecify.annotations.Nullable;

/** The links to all other instances, and whether their locations are up to date. */
final class Links {

	/** How long a command waits for instances to say whether they have its client. */
	static final long SYNC_TIMEOUT_NANOS = Duration.ofSeconds(2).toNanos();

	/** How long the others get to register again after an outage of the store. */
	private static final long REJOIN_TIME_NANOS = Duration.ofSeconds(3).toNanos();

	/** Without an update for this long, this instance has been frozen. */
	private static final long FREEZE_THRESHOLD_NANOS = Duration.ofSeconds(1).toNanos();

	private final Map<String, Link> byId = new HashMap<>();

	private @Nullable String session;

	private boolean joined;

	/** From when the list of instances counts as complete, given a session. */
	private long completeFromNanos;

	private long updatedAtNanos;

	private long lastSync;

	private long catchUpSync;

	private long catchUpUntilNanos;

	/** Takes the list of instances, and returns the links to those that have left. */
	List<Link> update(Instances list, Function<Instance, Link> newLink, long nowNanos) {
		boolean registered = list.session() != null && !list.session().equals(this.session);
		if (!this.joined || nowNanos - this.updatedAtNanos > FREEZE_THRESHOLD_NANOS) {
			this.catchUpSync = requestSync();
			this.catchUpUntilNanos = nowNanos + SYNC_TIMEOUT_NANOS;
		}
		if (registered) {
			this.completeFromNanos = this.joined ? nowNanos + REJOIN_TIME_NANOS : nowNanos;
			this.joined = true;
		}
		this.session = list.session();
		this.updatedAtNanos = nowNanos;
		for (Instance other : list.others().values()) {
			if (this.joined && other.features().contains(Envelope.TARGET)) {
				this.byId.computeIfAbsent(other.id(), (id) -> newLink.apply(other)).setInstance(other);
			}
		}
		List<Link> gone = all().stream()
			.filter((link) -> isComplete(nowNanos) && !list.others().containsKey(link.instance().id()))
			.toList();
		all().removeAll(gone);
		return gone;
	}

	void clear() {
		this.byId.clear();
		this.session = null;
		this.joined = false;
	}

	Collection<Link> all() {
		return this.byId.values();
	}

	@Nullable Link get(String id) {
		return this.byId.get(id);
	}

	/**
	 * Asks all instances for the changes of locations that they have not sent yet.
	 * @return the number of this sync
	 */
	long requestSync() {
		all().forEach(Link::sync);
		return ++this.lastSync;
	}

	long lastSync() {
		return this.lastSync;
	}

	List<Link> withoutAnswer(long sync) {
		return all().stream().filter((link) -> link.syncAnswer() < sync).toList();
	}

	/** Whether this instance knows all connections that were open before a sync. */
	boolean isSynced(long sync, long nowNanos) {
		return isComplete(nowNanos) && withoutAnswer(sync).isEmpty();
	}

	boolean isComplete(long nowNanos) {
		return this.session != null && nowNanos >= this.completeFromNanos;
	}

	/**
	 * Whether this instance has just started or was frozen. It may then know a client's
	 * abandoned connection, and not yet its new one.
	 */
	boolean isCatchingUp(long nowNanos) {
		return nowNanos - this.updatedAtNanos > FREEZE_THRESHOLD_NANOS
				|| (nowNanos < this.catchUpUntilNanos && !isSynced(this.catchUpSync, nowNanos));
	}

}
