package dev.sm.internal.message;

import dev.sm.internal.message.table.MessageRemover;

/** Erases the messages and timers of a key in all inboxes, at its owner. Thread-safe. */
public final class MessageEraser {

	private final DeliveryGate gate;

	private final MessageRemover remover;

	MessageEraser(DeliveryGate gate, MessageRemover remover) {
		this.gate = gate;
		this.remover = remover;
	}

	/**
	 * Stops the deliveries of a key.
	 * @return must run when the transaction of {@link #delete} has ended
	 */
	public Runnable stopDeliveries(String hash) {
		return this.gate.close(hash)::end;
	}

	/**
	 * Deletes the rows of a key in this thread's transaction. If a listener erases its
	 * own key, its rows are left to its delivery, which would roll back if it missed
	 * them.
	 */
	public void delete(String hash) {
		this.remover.removeKey(hash, this.gate.idsOfThisThread());
	}

}
