package dev.sm.internal.message.table;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

import dev.sm.internal.jdbc.Batches;
import dev.sm.internal.jdbc.Dialect;
import org.jspecify.annotations.Nullable;

import org.springframework.util.StringUtils;

/**
 * The names, parameters and limits that the statements on the message table share.
 *
 * @param table the table's qualified name
 * @param lateralJoins true on PostgreSQL, unless it has Citus, which refuses sm's lateral
 * joins
 */
public record MessageSql(String table, String service, Dialect dialect, boolean lateralJoins) {

	/**
	 * The most rows that a poll reads of one inbox's messages, and of its timers. Bulk
	 * updates use it as their chunk size too.
	 */
	public static final int PAGE = 500;

	/**
	 * Selects a row's key, or null if it is long. Each row has a copy of its key, so a
	 * long one is read once, by {@link MessageReader#readKey}.
	 */
	static final String SHORT_KEY = "case when octet_length(entry_key) <= 4096 then entry_key end";

	private static final String DELETE_ROW = "delete %s from %s where key_hash = ? and service = ? and inbox = ? and seq = ? and id = ?";

	/** Returns the table's name, and on MySQL and MariaDB a hint to use an index. */
	String withIndex(String index) {
		return this.table + ((this.dialect == Dialect.MYSQL) ? " m force index (" + index + ")" : "");
	}

	/**
	 * The table's name for statements that lock rows, with a hint to use the primary key
	 * on MySQL and MariaDB. With another index they would also lock the gaps between
	 * rows, and block the inserts of senders.
	 */
	String byPrimaryKey() {
		return withIndex("primary");
	}

	/** The alias that a delete with an index hint needs on MySQL; otherwise empty. */
	String deleteAlias() {
		return (this.dialect == Dialect.MYSQL) ? "m" : "";
	}

	/** Returns the statement that deletes one row. It takes {@link #rowArgs}. */
	String deleteRow() {
		return DELETE_ROW.formatted(deleteAlias(), byPrimaryKey());
	}

	/**
	 * Returns the parameters that identify a key (hash, service and inbox), followed by
	 * the given ones.
	 */
	List<Object> keyArgs(String inbox, String hash, Object... after) {
		List<Object> args = new ArrayList<>();
		Collections.addAll(args, hash, this.service, inbox);
		Collections.addAll(args, after);
		return args;
	}

	/**
	 * Returns the given parameters, followed by those of a row's key, its {@code seq} and
	 * its id.
	 */
	List<Object> rowArgs(StoredMessage row, Object... before) {
		List<Object> args = new ArrayList<>();
		Collections.addAll(args, before);
		args.addAll(keyArgs(row.inbox(), row.hash(), row.seq(), row.id()));
		return args;
	}

	/**
	 * Returns a condition for some rows of a key. It lists each {@code seq}, because on
	 * MySQL a range alone would lock gaps: it would wait for the uncommitted inserts of
	 * senders, and block new ones. The range is for PostgreSQL, which may use the list
	 * only as a filter.
	 */
	static String seqIn(List<Long> seqs) {
		return "seq in (%s) and seq between %s and %s".formatted(StringUtils.collectionToCommaDelimitedString(seqs),
				Collections.min(seqs), Collections.max(seqs));
	}

	/** Splits ids or other items whose size is small and fixed. */
	public static <T> void inChunks(List<T> all, int size, Consumer<List<T>> consumer) {
		Batches.split(all, size, (each) -> 0).forEach(consumer);
	}

	static String text(byte @Nullable [] bytes) {
		return (bytes != null) ? new String(bytes, StandardCharsets.UTF_8) : "";
	}

	/** Returns the beginning of a text, without splitting a surrogate pair. */
	static String cut(String text, int length) {
		if (text.length() <= length) {
			return text;
		}
		boolean splitsPair = Character.isLowSurrogate(text.charAt(length));
		return text.substring(0, splitsPair ? length - 1 : length);
	}

}
