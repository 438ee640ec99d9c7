package dev.sm.internal.state.group;

import java.util.List;

import dev.sm.internal.message.Outbox;
import dev.sm.internal.state.receipt.Receipt;
import dev.sm.internal.state.table.StateRow;

/**
 * The data that one change of a key, or several consecutive ones, must write to the
 * database.
 *
 * @param before the row that the first change received
 * @param after the row that the last change returned; the same object as {@code before}
 * if the row is unchanged
 * @param outbox the messages and timers that the changes have sent
 * @param receipts the answers of the changes that have a request id
 */
public record Write(StateRow before, StateRow after, Outbox outbox, List<Receipt> receipts) {

	public boolean isEmpty() {
		return this.after == this.before && hasOnlyItsRow();
	}

	/**
	 * Whether the key has no value before and after, so that there is no row to check.
	 */
	public boolean staysAbsent() {
		return this.after == this.before && this.after.json == null;
	}

	boolean hasOnlyItsRow() {
		return this.outbox.isEmpty() && this.receipts.isEmpty();
	}

}
