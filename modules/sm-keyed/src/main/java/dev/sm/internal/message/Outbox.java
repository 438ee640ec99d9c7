package dev.sm.internal.message;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.message.table.Address;
import dev.sm.internal.message.table.MessageClauses;
import dev.sm.internal.message.table.NewMessage;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;

/**
 * Collects the messages and timers that a change sends. A change is the application's
 * function that computes the new value of a durable state or a row. Its messages wait in
 * memory until it has returned, and are then written in one transaction with the new
 * value. If the change throws, they are never written. Not thread-safe.
 */
public final class Outbox {

	/** The outbox of the innermost change that this thread is running. */
	private static final ThreadLocal<@Nullable Outbox> CURRENT = new ThreadLocal<>();

	private final Map<InboxSender<?>, List<NewMessage>> messages = new LinkedHashMap<>();

	/** If this change was called from another change, the outbox of that one. */
	private final @Nullable Outbox outer = CURRENT.get();

	private final @Nullable TransactionState transaction;

	private final boolean callerHasTransaction;

	/**
	 * Creates the outbox for a change that this thread is about to run.
	 * @param transaction the transaction that the change runs in, if any
	 * @param callerHasTransaction whether the application has begun that transaction;
	 * false if there is none, or if sm has begun it for the update
	 */
	public Outbox(@Nullable TransactionState transaction, boolean callerHasTransaction) {
		this.transaction = transaction;
		this.callerHasTransaction = callerHasTransaction;
	}

	public boolean callerHasTransaction() {
		return this.callerHasTransaction;
	}

	/** Runs the change and returns its result. What it sends goes into this outbox. */
	public <T extends @Nullable Object> T collect(Supplier<T> change) {
		CURRENT.set(this);
		try {
			return change.get();
		}
		finally {
			CURRENT.set(this.outer);
		}
	}

	/**
	 * Returns the outbox that must take a message to an address, or {@code null} if no
	 * change is sending it.
	 * @param transaction the transaction that this thread is in now
	 * @throws IllegalStateException if that transaction began inside the change, because
	 * it would commit the message even if the change fails. Also if an enclosing change
	 * has an unwritten message for the same key, or the same timer, which this one would
	 * overtake
	 */
	@SuppressWarnings("ReferenceEquality")
	static @Nullable Outbox current(@Nullable TransactionState transaction, Address to) {
		Outbox inner = CURRENT.get();
		if (inner == null) {
			return null;
		}
		Stream<Outbox> enclosing = Stream.iterate(inner.outer, Objects::nonNull, (outbox) -> outbox.outer);
		boolean overtakes = enclosing.flatMap(Outbox::allMessages).anyMatch((earlier) -> earlier.to().equals(to));
		Assert.state(inner.transaction == transaction && !overtakes, () -> "Inbox '" + to.inbox() + "' was used in a "
				+ "transaction or update that began inside the change of a state. Use it in that change itself");
		return inner;
	}

	private Stream<NewMessage> allMessages() {
		return this.messages.values().stream().flatMap(List::stream);
	}

	void add(InboxSender<?> inbox, NewMessage message) {
		this.messages.computeIfAbsent(inbox, (same) -> new ArrayList<>()).add(message);
	}

	/**
	 * Appends the messages of a later change that is committed together with this one.
	 */
	public void addAll(Outbox later) {
		later.messages.forEach((inbox, messages) -> messages.forEach((message) -> add(inbox, message)));
	}

	/**
	 * Removes a timer that the change has set, and returns whether there was one.
	 * @throws IllegalStateException if the change's caller has no transaction
	 */
	boolean cancel(InboxSender<?> inbox, Address to) {
		if (!this.callerHasTransaction) {
			throw new IllegalStateException("A change has cancelled a timer of inbox '" + to.inbox()
					+ "' without a transaction, so the answer would come before the write. Use 'unschedule', which "
					+ "gives no answer, or annotate the keyed method with @Transactional");
		}
		List<NewMessage> sent = this.messages.getOrDefault(inbox, new ArrayList<>());
		return sent.removeIf((message) -> message.to().equals(to) && !message.isRemoval());
	}

	public boolean isEmpty() {
		return this.messages.isEmpty();
	}

	/**
	 * Whether this outbox holds one of the timers with these {@link Address#timerId()
	 * ids}.
	 */
	public boolean setsTimer(Set<String> timers) {
		return allMessages().anyMatch((message) -> timers.contains(message.to().timerId()));
	}

	/** Returns the most bytes that the rows of this outbox can have. */
	public long bytes() {
		return isEmpty() ? 0 : allMessages().mapToLong(NewMessage::maxBytes).sum();
	}

	/**
	 * Returns the clauses with which one statement of PostgreSQL writes several outboxes.
	 * All inboxes of an application have the same table.
	 */
	public static MessageClauses clausesOf(List<Outbox> outboxes) {
		return outboxes.stream()
			.flatMap((outbox) -> outbox.messages.keySet().stream())
			.findAny()
			.map((inbox) -> inbox.table()
				.writer()
				.clausesOf(outboxes.stream().map((outbox) -> outbox.allMessages().toList()).toList()))
			.orElse(MessageClauses.NONE);
	}

	/** Notifies the owners of the keys, after {@link #clausesOf} has been committed. */
	public void notifyOwners() {
		this.messages.forEach(InboxSender::notifyOwners);
	}

	/** Inserts the collected messages and timers, in this thread's transaction. */
	public void write() {
		write(0);
	}

	/**
	 * Like {@link #write()}, for a transaction that has no timeout.
	 * @param timeoutSeconds how long each statement may wait for a lock
	 */
	public void write(int timeoutSeconds) {
		this.messages.forEach((inbox, rows) -> inbox.writeAll(rows, timeoutSeconds));
	}

}
