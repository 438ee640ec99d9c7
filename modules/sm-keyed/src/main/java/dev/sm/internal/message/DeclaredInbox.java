package dev.sm.internal.message;

/**
 * An inbox that the application has declared: its listeners, and its parts for senders,
 * for the owners of its keys and for operators. Thread-safe.
 */
public final class DeclaredInbox<M> {

	private final Kind kind;

	private final ListenerRouter<M> listeners;

	private final InboxSender<M> sender;

	private final InboxDeliverer<M> deliverer;

	private final InboxOperations operations;

	DeclaredInbox(String name, Kind kind, Listener<M> listener, MessageRuntime.Resources resources,
			OwnerNotifier notifier, DeliveryGate gate) {
		boolean transactional = kind.isTransactional();
		MessageContext context = new MessageContext(resources.beans(), resources.mapper());
		this.kind = kind;
		this.listeners = new ListenerRouter<>(name, listener);
		this.sender = new InboxSender<>(name, transactional, this.listeners, context, resources, notifier, gate);
		this.deliverer = new InboxDeliverer<>(name, transactional, this.listeners, this.sender, context, resources,
				notifier, gate);
		this.operations = new InboxOperations(name, transactional, resources, notifier);
	}

	Kind kind() {
		return this.kind;
	}

	ListenerRouter<M> listeners() {
		return this.listeners;
	}

	InboxSender<M> sender() {
		return this.sender;
	}

	public InboxDeliverer<M> deliverer() {
		return this.deliverer;
	}

	InboxOperations operations() {
		return this.operations;
	}

	/**
	 * Whether the listener runs without a transaction, in one for each message, or in one
	 * for a batch of messages.
	 */
	enum Kind {

		AT_LEAST_ONCE, TRANSACTIONAL, BATCHED;

		boolean isTransactional() {
			return this != AT_LEAST_ONCE;
		}

	}

}
