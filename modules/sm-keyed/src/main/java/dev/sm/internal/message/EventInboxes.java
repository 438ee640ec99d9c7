package dev.sm.internal.message;

import dev.sm.message.Inbox;
import dev.sm.message.InboxListener;
import dev.sm.message.Inboxes;

/** sm's own {@link Inboxes}, which also takes {@link InboxListener} methods. */
public interface EventInboxes extends Inboxes {

	/**
	 * Adds a method to the inbox of a name. The first method declares that inbox.
	 * @throws IllegalStateException if its events cannot be stored, or it does not fit
	 * the inbox's other methods
	 */
	Inbox<Object> addMethod(String name, ListenerMethod method);

}
