package dev.sm.internal.message.table;

import java.util.List;

/**
 * The messages and timers of several writes, as parts of one PostgreSQL statement that
 * also stores the values of those writes. The statement knows each write by its
 * {@code ordinal}, which counts from 1. The methods that return SQL add their parameters
 * to a list, and so must be called in the order of the statement's text.
 */
public interface MessageClauses {

	/** For writes that have neither messages nor timers. */
	MessageClauses NONE = new MessageClauses() {
	};

	/** Returns the clauses that the others refer to, each followed by a comma. */
	default String inputs(List<Object> parameters) {
		return "";
	}

	/** Returns a condition on {@code ordinal}, without which a write must be skipped. */
	default String isWritable(List<Object> parameters) {
		return "true";
	}

	/**
	 * Returns the clauses that write the rows, each preceded by a comma.
	 * @param isWritten a condition on {@code ordinal}
	 */
	default String writes(String isWritten, List<Object> parameters) {
		return "";
	}

	/** Returns the expression whose value {@link #recordInserted} needs. */
	default String highestSeq() {
		return "0";
	}

	/** Records how far the sequence has come. The value is 0 if nothing was inserted. */
	default void recordInserted(long highestSeq) {
	}

}
