package dev.sm.internal.message;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.internal.message.table.StoredMessage;

import org.springframework.util.Assert;

/**
 * Chooses the listener for a message. An inbox has several only if {@code @InboxListener}
 * methods share its name. Spring finds those one by one during the start, before the
 * first delivery. Thread-safe.
 */
final class ListenerRouter<M> {

	private final String inbox;

	private final List<Listener<M>> listeners;

	ListenerRouter(String inbox, Listener<M> first) {
		this.inbox = inbox;
		this.listeners = new CopyOnWriteArrayList<>(List.of(first));
	}

	synchronized void add(Listener<M> added) {
		for (Listener<M> other : this.listeners) {
			String both = "Two methods of inbox '" + this.inbox + "' take " + other.type().getName() + " and "
					+ added.type().getName();
			Assert.state(!other.type().isAssignableFrom(added.type()) && !added.type().isAssignableFrom(other.type()),
					both + ", so one event would be for both. Give one of the methods another 'name'");
			Assert.state(!other.typeName().equals(added.typeName()), both + ", which are both stored as '"
					+ added.typeName() + "'. Give the class that is new in this inbox another name with @JsonTypeName");
		}
		this.listeners.add(added);
	}

	/** Returns the listener of a message that is being sent. */
	Listener<M> forMessage(M message) {
		Assert.notNull(message, () -> "A message of inbox '" + this.inbox + "' must not be null");
		if (!isShared()) {
			return this.listeners.get(0);
		}
		List<Listener<M>> found = this.listeners.stream().filter((each) -> each.type().isInstance(message)).toList();
		Assert.isTrue(found.size() == 1, () -> "Several methods of inbox '" + this.inbox + "' take a "
				+ message.getClass().getName() + ". Give one of the methods another 'name'");
		return found.get(0);
	}

	EventType typeOf(Listener<M> listener) {
		return new EventType(listener.typeName(), isShared());
	}

	/**
	 * Returns the listener of a stored message. If both the sender and this instance have
	 * only one, the type does not matter, so its class may have been renamed. Otherwise
	 * the name must match. In a rolling update that adds a method, an older instance
	 * would else pass the new events to its only method, as if they were of its type.
	 * @throws UnreadableMessageException if there is none
	 */
	Listener<M> forRow(StoredMessage row) {
		EventType type = EventType.fromHeaders(row.headers());
		// Guarantee M7: the type is ignored unless methods share the inbox. Otherwise
		// renaming an event class would make its stored messages undeliverable.
		if (!type.shared() && !isShared()) {
			return this.listeners.get(0);
		}
		if (type.name().isEmpty()) {
			throw new UnreadableMessageException("The message has no type, and inbox '" + this.inbox
					+ "' has several methods. Keep only the first until such messages are handled");
		}
		return this.listeners.stream()
			.filter((each) -> each.typeName().equals(type.name()))
			.findFirst()
			.orElseThrow(() -> new UnreadableMessageException("No method of inbox '" + this.inbox + "' takes the event "
					+ type.name() + " on this instance. Deploy its method, or keep the name of a renamed class with "
					+ "@JsonTypeName"));
	}

	private boolean isShared() {
		return this.listeners.size() > 1;
	}

}
