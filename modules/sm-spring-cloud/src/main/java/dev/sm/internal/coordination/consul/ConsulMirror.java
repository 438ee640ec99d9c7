package dev.sm.internal.coordination.consul;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.WatchEvent;
import dev.sm.internal.coordination.consul.ConsulAgent.Kind;
import dev.sm.internal.coordination.consul.ConsulAgent.Result;
import dev.sm.internal.coordination.polling.PollingBackend.Changes;
import dev.sm.internal.coordination.polling.PollingBackend.Deadline;
import org.jspecify.annotations.Nullable;

/**
 * Copy of the folders that this instance has listed. Consul returns keys and never
 * changes, so the changes are the differences between two reads.
 * <p>
 * Every commit writes one key, the head. Its index is the revision of the store, and the
 * folders are read again when it has changed. Thread-safe.
 */
final class ConsulMirror {

	/** How long it may take to notice what somebody else than sm has changed. */
	private static final Duration MAX_AGE = Duration.ofSeconds(2);

	/** One read takes two operations for each folder, and one for the head. */
	private static final int MAX_FOLDERS = (ConsulAgent.MAX_OPERATIONS - 1) / 2;

	private static final int MAX_DELETIONS = 10_000;

	private final ConsulAgent agent;

	private final String root;

	private final String headKey;

	/** Held during a read, so that the copy never goes back to an earlier one. */
	private final ReentrantLock lock = new ReentrantLock();

	/** The revisions at which keys were found to be gone. */
	private final Map<String, Long> deletions = new HashMap<>();

	private final AtomicLong restores = new AtomicLong();

	private volatile Set<String> folders = Set.of();

	private volatile Map<String, ConsulItem> items = Map.of();

	private @Nullable ConsulItem head;

	private long revision;

	private long oldestRevision;

	private long readAtNanos;

	ConsulMirror(ConsulAgent agent, String root, String headKey) {
		this.agent = agent;
		this.root = root;
		this.headKey = headKey;
	}

	/** Returns the folder of a key: that of its service, for example. */
	String folder(String key) {
		int end = key.indexOf('/', this.root.length() + 1);
		return (end > 0) ? key.substring(0, end) : key;
	}

	boolean covers(String key) {
		return this.folders.stream().anyMatch((folder) -> Keys.covers(folder, key));
	}

	/** Returns the sessions to which keys were bound at the last read. */
	List<String> boundSessions() {
		return this.items.values()
			.stream()
			.filter(ConsulItem::isBound)
			.map((item) -> item.entry().sessionId())
			.filter((id) -> id != null)
			.distinct()
			.toList();
	}

	/** The first commit of any application after a restore hides it in the revision. */
	long restores() {
		return this.restores.get();
	}

	Snapshot list(String prefix, Deadline deadline) {
		return locked(deadline, () -> {
			Set<String> wanted = new HashSet<>(this.folders);
			if (!covers(prefix)) {
				wanted.add(folder(prefix));
			}
			refresh((wanted.size() <= MAX_FOLDERS) ? wanted : Set.of(this.root), deadline);
			List<Entry> entries = this.items.values()
				.stream()
				.filter((item) -> Keys.covers(prefix, item.key()))
				.map(ConsulItem::entry)
				.toList();
			return new Snapshot(this.revision, entries);
		});
	}

	Changes changesAfter(long afterRevision, Deadline deadline) {
		return locked(deadline, () -> {
			refresh(this.folders, deadline);
			List<WatchEvent> events = new ArrayList<>();
			this.items.values()
				.stream()
				.filter((item) -> item.index() > afterRevision)
				.forEach((item) -> events.add(new WatchEvent(item.key(), item.index(), item.entry())));
			this.deletions.forEach((key, deletedAtRevision) -> {
				if (deletedAtRevision > afterRevision) {
					events.add(new WatchEvent(key, deletedAtRevision, null));
				}
			});
			return Changes.of(this.revision, this.oldestRevision, events);
		});
	}

	private <T> T locked(Deadline deadline, Supplier<T> action) {
		try {
			if (!this.lock.tryLock(deadline.left().toNanos(), TimeUnit.NANOSECONDS)) {
				throw new CoordinationException(this.agent + " has not responded to an earlier read");
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new CoordinationException("interrupted while waiting for " + this.agent, ex);
		}
		try {
			return action.get();
		}
		finally {
			this.lock.unlock();
		}
	}

	private void refresh(Set<String> wanted, Deadline deadline) {
		boolean recentlyRead = wanted.equals(this.folders) && System.nanoTime() - this.readAtNanos < MAX_AGE.toNanos();
		if (recentlyRead && this.head != null && this.head.equals(read(Set.of(), deadline).items().get(this.headKey))) {
			return;
		}
		while (!tryReplaceCopy(wanted, read(wanted, deadline))) {
			this.agent.send(Kind.REPEATABLE, List.of(ConsulOperation.set(this.headKey, "")), deadline);
		}
	}

	private Result read(Set<String> wanted, Deadline deadline) {
		List<ConsulOperation> operations = new ArrayList<>(List.of(ConsulOperation.get(this.headKey)));
		for (String folder : wanted) {
			operations.add(ConsulOperation.checkAccess(folder));
			operations.add(ConsulOperation.getTree(folder));
		}
		return this.agent.send(Kind.REPEATABLE, operations, deadline);
	}

	/**
	 * Replaces the copy.
	 * @return {@code false} if the head must be written first, because it is missing or
	 * somebody else than sm has made a change, which needs a revision
	 */
	private boolean tryReplaceCopy(Set<String> wanted, Result read) {
		if (!read.applied()) {
			return false;
		}
		ConsulItem head = read.item(this.headKey);
		Map<String, ConsulItem> next = new TreeMap<>(read.items());
		// Consul's user interface creates folders as keys that end with a slash
		next.keySet()
			.removeIf((key) -> key.endsWith("/") || folder(key).equals(folder(this.headKey))
					|| wanted.stream().noneMatch((folder) -> Keys.covers(folder, key)));
		List<String> gone = this.items.keySet().stream().filter((key) -> !next.containsKey(key)).toList();
		boolean deletedByOthers = head.equals(this.head) && !gone.isEmpty();
		boolean writtenByOthers = next.values().stream().anyMatch((item) -> item.index() > head.index());
		if (deletedByOthers || writtenByOthers) {
			return false;
		}
		gone.forEach((key) -> this.deletions.put(key, head.index()));
		this.deletions.keySet().removeIf(next::containsKey);
		boolean restored = this.head != null && wasRestored(head, next);
		if (restored) {
			this.restores.incrementAndGet();
		}
		if (this.head == null || restored || this.deletions.size() > MAX_DELETIONS) {
			this.oldestRevision = head.index();
			this.deletions.clear();
		}
		this.head = head;
		this.revision = head.index();
		this.items = next;
		this.folders = wanted;
		this.readAtNanos = System.nanoTime();
		return true;
	}

	/** Whether a key has changed without a new index, as it does in a restore. */
	private boolean wasRestored(ConsulItem head, Map<String, ConsulItem> next) {
		if (changedWithoutNewIndex(head, this.head)) {
			return true;
		}
		return next.values()
			.stream()
			.anyMatch((item) -> changedWithoutNewIndex(item, this.items.get(item.key())) && covers(item.key()));
	}

	private boolean changedWithoutNewIndex(ConsulItem item, @Nullable ConsulItem before) {
		return item.index() <= this.revision && !item.equals(before);
	}

}
