package dev.sm.internal.state.rows;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.ObjIntConsumer;

import dev.sm.state.KeyedRows;
import org.jspecify.annotations.Nullable;

/** The rows that one instance has declared. Thread-safe. */
public final class RowRegistry {

	private final Map<RowsDeclaration, DeclaredRows<?>> declared = new ConcurrentHashMap<>();

	/** Is {@code null} until all tables have been created. */
	private volatile @Nullable Consumer<DeclaredRows<?>> check;

	private volatile ObjIntConsumer<String> groupSizes = (table, callers) -> {
	};

	/** Creates the rows, or returns the existing ones with the same declaration. */
	@SuppressWarnings("unchecked") // the declarations, and so their types, are equal
	public <V> KeyedRows<V> declare(RowsDeclaration declaration, Class<V> type, DeclaredRows.Resources resources) {
		IntConsumer sizes = (callers) -> recordGroup(declaration.table(), callers);
		DeclaredRows<?> rows = this.declared.computeIfAbsent(declaration,
				(absent) -> new DeclaredRows<>(declaration, type, resources, sizes));
		Consumer<DeclaredRows<?>> check = this.check;
		if (check != null) {
			check.accept(rows);
		}
		return (KeyedRows<V>) rows;
	}

	/**
	 * Runs a check for all rows that have been declared, and for each later declaration.
	 */
	public void checkAll(Consumer<DeclaredRows<?>> check) {
		this.check = check;
		this.declared.values().forEach(check);
	}

	public void recordGroup(String table, int callers) {
		this.groupSizes.accept(table, callers);
	}

	/** Sets who is told the table and the number of callers of each group. */
	public void onGroup(ObjIntConsumer<String> listener) {
		this.groupSizes = listener;
	}

}
