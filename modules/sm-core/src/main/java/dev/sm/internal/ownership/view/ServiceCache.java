package dev.sm.internal.ownership.view;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.WatchEvent;
import org.jspecify.annotations.Nullable;

/**
 * Follows the keys of a service in the store, and reports each change to a listener,
 * which updates the {@link ServiceState}. It follows either the whole service, or only
 * the few prefixes that a participant needs. Each prefix has its own {@link PrefixCache}
 * and watch, so one prefix may be ahead of another. Not thread-safe.
 */
public final class ServiceCache {

	private final BiConsumer<String, @Nullable Entry> listener;

	private final Map<String, PrefixCache> prefixes = new TreeMap<>();

	public ServiceCache(BiConsumer<String, @Nullable Entry> listener) {
		this.listener = listener;
	}

	/**
	 * Sets the prefixes to follow. Keys outside them are reported as deleted, because
	 * nothing would keep them up to date.
	 * @param wanted prefixes, none of which covers another
	 */
	public void setPrefixes(Set<String> wanted, ActionQueue out) {
		if (this.prefixes.keySet().equals(wanted)) {
			return;
		}
		Set<String> known = new HashSet<>();
		long revision = this.prefixes.values().stream().mapToLong(PrefixCache::knownRevision).max().orElse(0);
		this.prefixes.entrySet().removeIf((part) -> {
			if (wanted.contains(part.getKey())) {
				return false;
			}
			known.addAll(part.getValue().known());
			part.getValue().close(out);
			return true;
		});
		known.removeIf((key) -> {
			boolean forgotten = wanted.stream().noneMatch((prefix) -> Keys.covers(prefix, key));
			if (forgotten) {
				this.listener.accept(key, null);
			}
			return forgotten;
		});
		for (String prefix : wanted) {
			this.prefixes.computeIfAbsent(prefix, (name) -> new PrefixCache(name, known, revision, this.listener));
		}
	}

	/** Whether exactly this prefix is followed, and was listed at least once. */
	public boolean wasListed(String prefix) {
		PrefixCache part = this.prefixes.get(prefix);
		return part != null && part.listRevision() > 0;
	}

	/** Whether no change is known to be missing. */
	public boolean synced() {
		return !this.prefixes.isEmpty() && this.prefixes.values().stream().allMatch(PrefixCache::synced);
	}

	/** Whether each of the prefixes was listed at least once. */
	public boolean wasListed() {
		return listRevision() > 0;
	}

	/** The revision of the oldest list. */
	public long listRevision() {
		return this.prefixes.values().stream().mapToLong(PrefixCache::listRevision).min().orElse(0);
	}

	/** Requests new lists. Until they have arrived, {@link #synced()} is false. */
	public void refresh() {
		this.prefixes.values().forEach(PrefixCache::refresh);
	}

	public void advance(ActionQueue out, long nowNanos) {
		this.prefixes.values().forEach((part) -> part.advance(out, nowNanos));
	}

	public void watched(long watchId, List<WatchEvent> events, long revision) {
		watchedBy(watchId).ifPresent((part) -> part.watched(events, revision));
	}

	public void gap(ActionQueue out, long watchId, String reason, long nowNanos) {
		watchedBy(watchId).ifPresent((part) -> part.gap(out, reason, nowNanos));
	}

	private Optional<PrefixCache> watchedBy(long watchId) {
		return this.prefixes.values().stream().filter((part) -> part.watchId() == watchId).findFirst();
	}

	/** Reports the changes of a transaction that this instance has committed. */
	public void applied(Transaction transaction, long revision) {
		this.prefixes.values().forEach((part) -> part.applied(transaction, revision));
	}

	public void wake(NextDeadline wakeUp, long nowNanos) {
		this.prefixes.values().forEach((part) -> part.wake(wakeUp, nowNanos));
	}

}
