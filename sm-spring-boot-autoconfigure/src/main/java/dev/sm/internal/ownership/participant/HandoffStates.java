package dev.sm.internal.ownership.participant;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Snapshot;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.CorruptDocumentException;
import dev.sm.internal.ownership.document.HandoffStateDocument;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.state.ActionQueue;
import dev.sm.internal.ownership.state.ServiceAction;
import dev.sm.internal.ownership.state.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Handoff states that this participant sends to next owners or receives from previous
 * ones. It keeps those of dropped shards until they are in the store, and reads incoming
 * ones from there.
 */
final class HandoffStates {

	private static final long RETRY = Duration.ofMillis(200).toNanos();

	static final String SESSION_OVER = "the session has expired";

	private static final String NOBODY = "no participant can take over (this also applies to shards that are dropped later)";

	private static final int MAX_AT_ONCE = 12;

	private static final int MAX_BYTES_AT_ONCE = 192 * 1024;

	private final ServiceState state;

	private final ActionQueue out;

	private final Map<String, HandoffStateDocument> left = new TreeMap<>();

	private final Map<String, Long> fetched = new TreeMap<>();

	/** The states without a next owner, by the handler call that should save them. */
	private final Map<Long, Orphan> orphans = new TreeMap<>();

	private final BiFunction<String, Long, OwnedShard> shards;

	private boolean closed;

	private boolean warnedOfLoss;

	HandoffStates(ServiceState state, ActionQueue out, BiFunction<String, Long, OwnedShard> shards) {
		this.state = state;
		this.out = out;
		this.shards = shards;
	}

	/** Notes that no participant can receive state any longer. */
	void close() {
		this.closed = true;
		keepAll(NOBODY);
	}

	/** Lets the handler save all states that are not in the store yet. */
	void keepAll(String reason) {
		this.left.forEach((shard, left) -> keep(shard, left.epoch(), left.state(), reason));
		this.left.clear();
	}

	/**
	 * Accepts the state of a shard that was dropped.
	 * @param state the state for the next owner, or {@code null}
	 * @param assign the current order in the assignment document
	 * @param late whether the shard was handed over already
	 */
	void leave(String shard, long epoch, byte @Nullable [] state, AssignmentDocument.@Nullable Item assign,
			boolean late) {
		if (state == null) {
			return;
		}
		boolean ordered = assign != null && assign.mark() == Mark.DROP && assign.epoch() == epoch;
		if (late) {
			lost(shard, epoch, "it was returned after the handoff");
		}
		else if (this.closed) {
			keep(shard, epoch, state, NOBODY);
		}
		else if (ordered) {
			this.left.put(shard, new HandoffStateDocument(epoch, state));
		}
		else {
			keep(shard, epoch, state, SESSION_OVER);
		}
	}

	/**
	 * Lets the handler save a state that has no next owner, before the shard counts as
	 * dropped.
	 */
	private void keep(String shard, long epoch, byte[] state, String reason) {
		long id = this.out.nextId();
		OwnedShard dropped = this.shards.apply(shard, epoch);
		dropped.release();
		this.orphans.put(id, new Orphan(shard, epoch, reason));
		this.out.add(new ServiceAction.Invoke(id, ServiceAction.Call.KEEP, dropped, state));
	}

	/**
	 * Processes the result of that call. Each state is offered to the handler once: the
	 * last participant drops every shard.
	 */
	void kept(long invocationId, @Nullable String error) {
		Orphan orphan = this.orphans.remove(invocationId);
		if (orphan != null && error != null && !(this.warnedOfLoss && orphan.reason().equals(NOBODY))) {
			this.warnedOfLoss |= orphan.reason().equals(NOBODY);
			lost(orphan.shard(), orphan.epoch(), orphan.reason() + " (" + error + ")");
		}
	}

	/** Whether the handler is still saving a state. */
	boolean isKeeping() {
		return !this.orphans.isEmpty();
	}

	/** Whether a shard has to wait until its state is saved. */
	boolean isKeeping(String shard) {
		return this.orphans.values().stream().anyMatch((orphan) -> orphan.shard().equals(shard));
	}

	private void lost(String shard, long epoch, String reason) {
		String message = "the state of shard '" + shard + "' at epoch " + epoch + " is lost: " + reason;
		if (reason.startsWith(NOBODY)) {
			// the start and the health endpoint have announced this
			this.out.warn(message);
		}
		else {
			this.out.error(message);
		}
	}

	/** Forgets obsolete states, whose order to drop is gone. */
	void ordered(Map<String, AssignmentDocument.Item> entries) {
		this.left.entrySet().removeIf((left) -> {
			AssignmentDocument.Item item = entries.get(left.getKey());
			return item == null || item.mark() != Mark.DROP || item.epoch() != left.getValue().epoch();
		});
	}

	Map<String, HandoffStateDocument> all() {
		return Collections.unmodifiableMap(this.left);
	}

	/** The states for the next transaction. */
	Map<String, HandoffStateDocument> next() {
		Map<String, HandoffStateDocument> next = new LinkedHashMap<>();
		int bytes = 0;
		for (Map.Entry<String, HandoffStateDocument> entry : this.left.entrySet()) {
			bytes += HandoffStateDocument.bytes(entry.getValue().state());
			if (next.size() == MAX_AT_ONCE || bytes > MAX_BYTES_AT_ONCE) {
				break;
			}
			next.put(entry.getKey(), entry.getValue());
		}
		return next;
	}

	void written(Map<String, HandoffStateDocument> written, List<String> spent) {
		written.forEach(this.left::remove);
		spent.forEach(this.fetched::remove);
	}

	/**
	 * Returns shards whose state is still in the store although they were added here
	 * since.
	 * @param localShards knows the shards that were added
	 */
	List<String> spent(LocalShards localShards) {
		Map<String, Long> present = new TreeMap<>(this.fetched);
		this.state.states().forEach((shard, state) -> present.put(shard, state.value().epoch()));
		List<String> spent = new ArrayList<>();
		for (Map.Entry<String, Long> entry : present.entrySet()) {
			Long epoch = localShards.addedEpoch(entry.getKey());
			if (epoch != null && entry.getValue() < epoch && spent.size() < MAX_AT_ONCE) {
				spent.add(entry.getKey());
			}
		}
		return spent;
	}

	/** Looks for the state that the last owner handed to this participant. */
	boolean fetch(String shard, IncomingHandoffState inheritance, long now) {
		Versioned<HandoffStateDocument> known = this.state.states().get(shard);
		if (known != null && known.value().epoch() == inheritance.epoch()) {
			inheritance.found(known.value().state());
			this.fetched.put(shard, known.value().epoch());
		}
		else if (inheritance.mayFetch(now)) {
			inheritance.fetching();
			String key = this.state.keys().state(shard);
			long epoch = inheritance.epoch();
			this.out.list(key, (snapshot, reason, at) -> {
				if (inheritance.epoch() == epoch) {
					fetched(shard, inheritance, snapshot, at);
				}
			});
		}
		return inheritance.isKnown();
	}

	private void fetched(String shard, IncomingHandoffState inheritance, @Nullable Snapshot snapshot, long now) {
		if (snapshot == null) {
			inheritance.failed(now + RETRY);
			return;
		}
		for (Entry entry : snapshot.entries()) {
			HandoffStateDocument found = read(entry);
			if (found != null && found.epoch() == inheritance.epoch()) {
				inheritance.found(found.state());
				this.fetched.put(shard, found.epoch());
				return;
			}
		}
		lost(shard, inheritance.epoch(), "it is not in the store, or cannot be read");
		inheritance.nothing();
	}

	private static @Nullable HandoffStateDocument read(Entry entry) {
		try {
			return HandoffStateDocument.decode(entry.value());
		}
		catch (CorruptDocumentException ex) {
			return null;
		}
	}

	/** State without a next owner, and the reason. */
	private record Orphan(String shard, long epoch, String reason) {

	}

}
