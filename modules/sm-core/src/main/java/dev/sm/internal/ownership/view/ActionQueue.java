package dev.sm.internal.ownership.view;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Collects the actions that the parts of a service's state machine request during one
 * step. The driver performs them after the step. For each request to the store, the queue
 * keeps a callback until the response arrives as an event. Not thread-safe.
 */
public final class ActionQueue {

	private final Map<Long, Pending> commits = new HashMap<>();

	private final Map<Long, ListHandler> lists = new HashMap<>();

	private List<ServiceAction> actions = new ArrayList<>();

	private long lastId;

	/** Returns a new id for a request, a watch or a handler call. */
	public long nextId() {
		return ++this.lastId;
	}

	public void add(ServiceAction action) {
		this.actions.add(action);
	}

	public void notice(String message) {
		add(new ServiceAction.Notify(message, Level.INFO));
	}

	/** Logs a message for debugging sm itself. */
	public void detail(String message) {
		add(new ServiceAction.Notify(message, Level.DEBUG));
	}

	public void warn(String message) {
		add(new ServiceAction.Notify(message, Level.WARN));
	}

	public void commit(Transaction transaction, CommitHandler handler) {
		long id = nextId();
		this.commits.put(id, new Pending(transaction, handler));
		add(new ServiceAction.Commit(id, transaction));
	}

	public void list(String prefix, ListHandler handler) {
		long id = nextId();
		this.lists.put(id, handler);
		add(new ServiceAction.ListKeys(id, prefix));
	}

	/** Removes and returns the transaction that a response belongs to. */
	public @Nullable Pending takeCommit(long id) {
		return this.commits.remove(id);
	}

	/**
	 * Passes the response to a list request on to its handler.
	 * @param snapshot the keys, or {@code null} if the request failed for {@code reason}
	 */
	public void listed(long id, @Nullable Snapshot snapshot, String reason, long nowNanos) {
		ListHandler handler = this.lists.remove(id);
		if (handler != null) {
			handler.done(snapshot, reason, nowNanos);
		}
	}

	public List<ServiceAction> drain() {
		List<ServiceAction> drained = List.copyOf(this.actions);
		this.actions = new ArrayList<>();
		return drained;
	}

	/** A transaction that the store has not responded to yet. */
	public record Pending(Transaction transaction, CommitHandler handler) {

	}

	/** Callback for the outcome of a transaction. */
	public interface CommitHandler {

		/**
		 * Called when the store has responded, or the request has failed.
		 * @param reason why the request has failed; {@code ""} if the store responded
		 */
		void done(Outcome outcome, String reason, long nowNanos);

	}

	/** Callback for the result of a list request. */
	public interface ListHandler {

		/**
		 * Called with the result.
		 * @param snapshot the keys, or {@code null} if the request failed
		 */
		void done(@Nullable Snapshot snapshot, String reason, long nowNanos);

	}

	/**
	 * The outcome of a transaction. {@code REFUSED} means that one of its conditions did
	 * not hold. {@code UNKNOWN} means that the request failed, and may still have been
	 * applied.
	 */
	public enum Outcome {

		APPLIED, REFUSED, UNKNOWN

	}

}
