package dev.sm.internal.state.rows;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.keyed.ErasedKey;
import dev.sm.internal.keyed.RunningChange;
import dev.sm.internal.message.Outbox;
import dev.sm.internal.state.key.MutableEntry;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.receipt.Receipt;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.EmptyResultDataAccessException;

/**
 * A row that a transaction has locked, with all that the changes have made of it and that
 * is not written yet. One thread at a time may use it.
 */
final class LockedRow<V> {

	/** The receipts that were found or added, by the hash of their request. */
	private final Map<String, Receipt> receipts = new HashMap<>();

	private final List<Receipt> newReceipts = new ArrayList<>();

	private final Outbox outbox = new Outbox(null, false);

	private final RowMapping<V> mapping;

	private final StateKey key;

	private final @Nullable V stored;

	private @Nullable V value;

	/**
	 * @param key identifies the row in its receipts
	 * @param stored the value in the table, or {@code null} if there is no such row
	 */
	LockedRow(RowMapping<V> mapping, StateKey key, @Nullable V stored) {
		this.mapping = mapping;
		this.key = key;
		this.stored = stored;
		this.value = stored;
	}

	StateKey key() {
		return this.key;
	}

	/**
	 * Runs a change on the value that the previous one has left. Its value, messages and
	 * timers are kept only if it returns.
	 * @param entryKey the key as the caller has spelled it
	 * @param callers the caller's own transaction, if the row is locked in one
	 */
	<R extends @Nullable Object> R change(String entryKey, @Nullable TransactionState callers,
			Function<Map.Entry<String, V>, R> change) {
		V current = this.value;
		if (current == null) {
			throw noSuchRow(this.key.state(), "");
		}
		MutableEntry<V> entry = new MutableEntry<>(entryKey, current);
		Outbox sent = new Outbox(callers, callers != null);
		R result = RunningChange.runForRow(this.key.state(), () -> sent.collect(() -> change.apply(entry)));
		ErasedKey.rejectWrite();
		this.value = entry.isModified() ? this.mapping.next(current, entry.getValue()) : current;
		this.outbox.addAll(sent);
		return result;
	}

	static EmptyResultDataAccessException noSuchRow(String name, String reason) {
		return new EmptyResultDataAccessException(
				"There is no row of '" + name + "' with this key" + reason + ". Insert rows with SQL", 1);
	}

	/** Returns the value after the last change. The row must exist. */
	V value() {
		return Objects.requireNonNull(this.value);
	}

	/** Returns the parameter for each column that the changes have altered. */
	Map<Column, @Nullable Object> changedColumns() {
		return (this.stored != null) ? this.mapping.differences(this.stored, value()) : Map.of();
	}

	@Nullable Receipt receipt(String requestHash) {
		return this.receipts.get(requestHash);
	}

	void addStored(Receipt receipt) {
		this.receipts.put(receipt.requestHash(), receipt);
	}

	/** Adds a receipt to write, which a duplicate in the same group finds too. */
	void addNew(Receipt receipt) {
		addStored(receipt);
		this.newReceipts.add(receipt);
	}

	List<Receipt> newReceipts() {
		return this.newReceipts;
	}

	Outbox outbox() {
		return this.outbox;
	}

}
