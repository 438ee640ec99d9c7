package dev.sm.internal.state.table;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.keyed.sql.PortableName;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowMapper;

/**
 * Reads the rows of a state lazily in pages, ordered by the hash of the key. Each page is
 * a separate query, so a slow consumer or an unclosed stream holds no connection or
 * cursor. Thread-safe.
 */
final class StatePages {

	/** The rows of a first page, and of one that follows large rows. */
	static final int MIN_ROWS = 200;

	private static final int MAX_ROWS = 32 * MIN_ROWS;

	/**
	 * The most bytes of a page. Each row has an equal share, and one that exceeds its
	 * share is read by a query of its own.
	 */
	private static final int MAX_BYTES = MIN_ROWS * 64 * 1024;

	private final JdbcTemplate jdbc;

	private final StateSql sql;

	StatePages(JdbcTemplate jdbc, StateSql sql) {
		this.jdbc = jdbc;
		this.sql = sql;
	}

	/** Returns all keys of a state with their rows. */
	Stream<Map.Entry<String, StateRow>> rows(String service, String state, int firstPageRows) {
		String storedService = PortableName.of(service);
		Stream<PagedRow> rows = pages(new Page<PagedRow>(List.of(), "", firstPageRows), (previous) -> {
			int limit = previous.nextLimit();
			List<PagedRow> found = query(this.sql.pageOfRows(limit, MAX_BYTES / Math.max(limit, MIN_ROWS)),
					List.of(storedService, state, previous.lastHash()),
					(result, number) -> new PagedRow(result.getString(5), mapEntry(result)));
			return previous.next(found, PagedRow::hash, limitAfter(found));
		}).flatMap(List::stream);
		// Begin a new stream. An iterator would otherwise read all large rows of a page
		// before it returns the first.
		return StreamSupport.stream(rows.spliterator(), false).mapMulti((row, entries) -> {
			if (row.entry() != null) {
				entries.accept(row.entry());
			}
			else {
				// finds nothing if the row was deleted since its page was read
				query(this.sql.largeRow(), List.of(storedService, state, row.hash()),
						(result, number) -> Objects.requireNonNull(mapEntry(result)))
					.forEach(entries);
			}
		});
	}

	/**
	 * Returns how many rows fit into the next page, if none is more than twice as large
	 * as the largest of this page. The order of hashes makes a page a random sample.
	 */
	private static int limitAfter(List<PagedRow> page) {
		long largest = page.stream().mapToLong(PagedRow::bytes).max().orElse(0);
		int limit = MAX_ROWS;
		while (limit > MIN_ROWS && 2 * largest > MAX_BYTES / limit) {
			limit /= 2;
		}
		return limit;
	}

	private static Map.@Nullable Entry<String, StateRow> mapEntry(ResultSet result) throws SQLException {
		byte[] key = result.getBytes(4);
		return (key != null) ? Map.entry(new String(key, StandardCharsets.UTF_8), StateSql.mapRow(result)) : null;
	}

	/** Returns the hashes of the keys that were last written at or before an instant. */
	Stream<List<String>> expiredKeys(String service, String state, long writtenUntilEpochMillis) {
		return pages(
				new Page<String>(List.of(), "", MIN_ROWS), (
						previous) -> previous.next(
								query(this.sql.pageOfExpiredKeys(MIN_ROWS),
										List.of(PortableName.of(service), state, writtenUntilEpochMillis,
												previous.lastHash()),
										(result, number) -> result.getString(1)),
								Function.identity(), MIN_ROWS));
	}

	private static <T> Stream<List<T>> pages(Page<T> start, UnaryOperator<Page<T>> readNext) {
		return Stream
			.<@Nullable Page<T>>iterate(start, Objects::nonNull,
					(page) -> (page != null && page.nextLimit() > 0) ? readNext.apply(page) : null)
			.map((page) -> Objects.requireNonNull(page).rows());
	}

	private <T> List<T> query(String query, List<Object> parameters, RowMapper<T> mapper) {
		return Objects.requireNonNull(this.jdbc
			.execute((Connection connection) -> Statements.query(connection, 0, query, parameters, mapper)));
	}

	/**
	 * A row of a page.
	 *
	 * @param entry is {@code null} if the row is too large for its page
	 */
	private record PagedRow(String hash, Map.@Nullable Entry<String, StateRow> entry) {

		long bytes() {
			return (this.entry != null) ? this.entry.getKey().length() + this.entry.getValue().jsonBytes() : MAX_BYTES;
		}

	}

	/**
	 * One page of the results of a query.
	 *
	 * @param lastHash the hash after which the next page begins
	 * @param nextLimit the most rows of the next page, or 0 if this is the last one
	 */
	private record Page<T>(List<T> rows, String lastHash, int nextLimit) {

		/** Returns the page of the rows that were found after this one. */
		Page<T> next(List<T> found, Function<T, String> hashOf, int limitAfterIt) {
			return (found.size() == this.nextLimit) ? new Page<>(found, hashOf.apply(found.getLast()), limitAfterIt)
					: new Page<>(found, "", 0);
		}

	}

}
